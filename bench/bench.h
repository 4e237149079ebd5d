// Helpers and measurements of the floors benchmark (floors.cc), which times the
// bare kernel operations that a migration and a forwarded system call consist
// of: TCP and TLS round trips, seccomp notification, and copying memory.
#ifndef SSI_BENCH_BENCH_H_
#define SSI_BENCH_BENCH_H_

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "base/unique_fd.h"
#include "guest.h"

namespace ssi::bench {

using ::bench::Median;
using ::bench::Now;

struct Cpus {
  int home = 0;
  int away = 0;
};

// Prints the errno message and exits.
[[noreturn]] void Die(const char* what);
void PinTo(int cpu);

// A process that runs `body` on `cpu` and is killed by the destructor.
class Process {
 public:
  Process(int cpu, const std::function<void()>& body);
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;
  Process(Process&&) = delete;
  Process& operator=(Process&&) = delete;
  [[nodiscard]] pid_t pid() const { return pid_; }

 private:
  pid_t pid_;
};

// Returns memory that is shared with children forked later.
void* SharedMemory(std::size_t size);

// Returns both ends of a loopback TCP connection, configured like a channel.
std::pair<UniqueFd, UniqueFd> TcpPair();

// Returns the median time of `once`, in microseconds.
double TimeRounds(int rounds, const std::function<void()>& once);

// The request and reply sizes of one forwarded call.
struct Frames {
  std::string name;
  std::size_t request;
  std::size_t reply;
};
double TcpPingPong(const Cpus& cpus, const Frames& frames, int rounds);
double TlsPingPong(const Cpus& cpus, const Frames& frames, int rounds);
double Notification(const Cpus& cpus, std::size_t result_bytes, int rounds);
double AgentCall(const Cpus& cpus, const std::string& call, int rounds);
double FilteredCall(const Cpus& cpus, bool filtered, int rounds);
// Returns the ms taken to stream `megabytes` from one process to another.
double Stream(const Cpus& cpus, std::size_t megabytes);
// Runs the commands in turn. Returns the ms from fork to wait for each.
std::vector<double> Spawn(const std::vector<std::vector<char*>>& commands,
                          int rounds);

}  // namespace ssi::bench

#endif  // SSI_BENCH_BENCH_H_
