#ifndef SSI_NODE_BALANCING_PROCESS_METER_H_
#define SSI_NODE_BALANCING_PROCESS_METER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "balancer/costs.h"
#include "balancer/call_rates.h"
#include "base/clock.h"
#include "node/balancing/home_counters.h"
#include "proto/control.pb.h"

namespace ssi {

// What the processes of jobs do, a second: from the lists that the daemon gets
// of them, one after the other. What was counts less and less, and nothing of
// it after an exec.
//
// Owner:   the daemon.
// Threads: the loop's.
class ProcessMeter {
 public:
  struct Rates {
    double cpu = 0;     // of one, in use
    double work = 0;    // threads that compute or wait for a CPU
    double calls = 0;   // away: that home has executed
    double growth = 0;  // of its memory, bytes
    double used = 0;    // CPU seconds of this program so far
    // Where it belongs: one that is home for a call goes back there.
    std::string place{};
    Nanos came{};  // to there; 0: it began there
    bool measured = false;
    balancer::CallRates call_rates{};
  };
  struct Node {
    double crowd = 1;  // guests for each CPU that they have; at least 1
    balancer::Costs costs;
  };
  using FindNode = std::function<Node(const std::string& name)>;

  // `shared`: folders that all nodes see.
  explicit ProcessMeter(const Clock& clock,
                        std::vector<std::string> shared = {})
      : clock_(clock), shared_(std::move(shared)) {}

  // Looks at a whole list, and writes into it what listings show.
  void Look(wire::ProcessesResponse& processes, const FindNode& node);
  // It was moved home, and does not go back.
  void OnSentHome(std::int32_t pid);
  // nullptr: it was in no list yet.
  [[nodiscard]] const Rates* Find(const wire::ProcessStatus& process) const;

 private:
  // As in the last list.
  struct Counted {
    Nanos at{};
    double cpu = 0;
    Nanos busy{};
    std::uint64_t calls = 0;
    std::uint64_t memory = 0;
    HomeCounters home;  // while it is there
  };
  // Of a guest, which home knows at once: its node tells the rest later.
  struct Asked {
    Nanos at{};
    std::uint64_t calls = 0;
    std::uint64_t returns = 0;
  };
  struct Known {
    std::string where;
    std::string state;
    std::uint64_t program = 0;
    double cpu_before = 0;       // of programs before this one
    std::uint64_t children = 0;  // new ones, since it was measured
    Counted counted;
    Asked asked;
    Rates rates;
    Nanos left{};  // its place, for a call
    unsigned look = 0;
  };
  using Key = std::pair<std::string, std::int32_t>;  // job, pid at home

  static std::string PlaceOf(const wire::ProcessStatus& process, Nanos now,
                             Known& known);
  [[nodiscard]] Counted Count(const wire::ProcessStatus& process,
                              Nanos now) const;
  void Begin(const wire::ProcessStatus& process, Nanos now, Known& known) const;
  static void Measure(const Counted& before, const Counted& now, bool home,
                      double crowd, Known& known);
  static void CountAsked(const wire::ProcessStatus& process, Nanos now,
                         const balancer::Costs& costs, Known& known);
  static bool IsNewProgram(const wire::ProcessStatus& process, Known& known);
  void CountChild(const wire::ProcessStatus& process);
  void LookAt(const wire::ProcessStatus& process, const FindNode& node);

  const Clock& clock_;
  std::vector<std::string> shared_;
  std::map<Key, Known> known_;
  unsigned looks_ = 0;
};

}  // namespace ssi

#endif  // SSI_NODE_BALANCING_PROCESS_METER_H_
