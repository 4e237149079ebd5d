// Subprocess helpers for all tests: spawning with redirection, bounded waits,
// temporary directories, and process queries through /proc.
#ifndef SSI_TEST_SUPPORT_CHILD_H_
#define SSI_TEST_SUPPORT_CHILD_H_

#include <sys/types.h>

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace ssi::test {

struct Spawn {
  std::vector<std::string> command;
  std::string directory = ".";  // working directory
  std::string in = "/dev/null";
  std::string out;  // empty: inherited
  std::string err;
  std::map<std::string, std::string> environment;  // added to ours
  std::vector<unsigned> cpus;                      // empty: ours
  bool new_session = false;
};

// Sets the CPU affinity of this thread and of its future children.
void KeepTo(const std::vector<unsigned>& cpus);

// One started program. Killed and reaped when it goes out of scope.
class Child {
 public:
  explicit Child(const Spawn& spawn);
  ~Child();
  Child(Child&& other) noexcept;
  Child& operator=(Child&&) = delete;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;

  [[nodiscard]] pid_t pid() const { return pid_; }
  // Returns the wait status, or nullopt if it still runs after `limit`.
  std::optional<int> Wait(std::chrono::milliseconds limit);
  [[nodiscard]] bool Runs();
  void Kill(int signal) const;
  // Gives up ownership: the caller reaps the process.
  [[nodiscard]] pid_t Release() { return std::exchange(pid_, -1); }
  // User and system seconds, including reaped children. Valid after Wait().
  [[nodiscard]] double cpu_seconds() const { return cpu_seconds_; }

 private:
  pid_t pid_ = -1;
  std::optional<int> status_;
  double cpu_seconds_ = 0;
};

// "exit 3", "signal 15", "still running".
std::string Describe(const std::optional<int>& wait_status);

// The result of RunToEnd().
struct Output {
  std::optional<int> status;
  std::string out;
  std::string err;
};
Output RunToEnd(Spawn spawn,
                std::chrono::milliseconds limit = std::chrono::seconds(30));

std::string ReadAllOf(const std::string& path);

// Exits with the status that ctest reports as skipped. Call it before the test
// has created anything.
[[noreturn]] void SkipTest(const std::string& why);
void SkipTestWithout(const std::string& program);

// Polls `condition` until it is true. Returns false after `limit`. Tests use
// only this to wait for a state that sends no event.
template <typename Condition>
bool Eventually(Condition condition, std::chrono::milliseconds limit);

// A directory that is removed recursively, unless an exception ends the test.
class TemporaryDirectory {
 public:
  // Set to false around an exception that the test catches.
  static inline bool keeps = true;

  TemporaryDirectory();
  ~TemporaryDirectory();
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  TemporaryDirectory(TemporaryDirectory&&) = delete;
  TemporaryDirectory& operator=(TemporaryDirectory&&) = delete;
  [[nodiscard]] const std::string& path() const { return path_; }

 private:
  int exceptions_;  // uncaught at construction
  std::string path_;
};

// ---- /proc, seen from outside the runtime -----------------------------------

std::vector<pid_t> ChildrenOf(pid_t pid);
std::vector<pid_t> DescendantsOf(pid_t pid);
std::vector<pid_t> AllDescendantsOf(pid_t pid);  // with ssirun's signal witness
std::string NameOf(pid_t pid);                   // comm
// Returns the user time in clock ticks, or 0 if the process is gone.
unsigned long UserTicks(pid_t pid);
// Like UserTicks(), plus system time.
unsigned long CpuTicks(pid_t pid);
char StateOf(pid_t pid);    // '-' if it is gone
pid_t ParentOf(pid_t pid);  // 0 if it is gone
pid_t TracerOf(pid_t pid);  // 0: none; -1 if it is gone

void PauseBriefly();

// Returns how much slower this machine currently starts a program than the one
// on which the tests were tuned, from 1 to 2.5. Tests scale time windows by it.
double Slowness();

template <typename Condition>
bool Eventually(Condition condition, std::chrono::milliseconds limit) {
  auto end = std::chrono::steady_clock::now() + limit;
  while (!condition()) {
    if (std::chrono::steady_clock::now() > end) {
      return false;
    }
    PauseBriefly();
  }
  return true;
}

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_CHILD_H_
