// Resource accounting at home for a process that runs on a remote node. The
// Deputy feeds it the node's usage reports; from them it enforces RLIMIT_CPU
// and drives the process's CPU-time timers.
#ifndef SSI_DEPUTY_AWAY_USAGE_H_
#define SSI_DEPUTY_AWAY_USAGE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "deputy/cpu_limit.h"
#include "deputy/home_process.h"
#include "proto/session.pb.h"

namespace ssi {

// Owner:   Deputy.
// Threads: event loop thread only.
class AwayUsage {
 public:
  // `ask` requests a CPU time report from the node, and returns false if the
  // request cannot be sent.
  AwayUsage(HomeContext& context, HomeProcess& process,
            std::function<bool()> ask)
      : context_(context), process_(process), ask_(std::move(ask)) {}

  // Records that the process has just arrived on a node.
  void Arrive() { arrived_ = context_.clock.Monotonic(); }
  [[nodiscard]] Nanos SinceArrival() const {
    return context_.clock.Monotonic() - arrived_;
  }
  // Called when the process has left home, before the first report.
  void Begin();
  void OnReport(const wire::Usage& report);
  // Adds the last reported usage to the history as the final usage on `node`.
  void Settle(const std::string& node);
  // Called after a return home. The image has supplied the exact CPU time.
  void EndAtHome();
  void End();

  // Private memory, as last reported.
  [[nodiscard]] std::uint64_t memory() const { return usage_.memory(); }
  [[nodiscard]] Nanos Busy() const { return Nanos(usage_.busy_ns()); }
  [[nodiscard]] CpuTime Cpu() const;
  [[nodiscard]] Nanos CpuAge() const;  // time since the last report
  // `node` is the node that the process currently runs on.
  [[nodiscard]] std::map<std::string, CpuTime> CpuByNode(
      const std::string& node) const;
  [[nodiscard]] AwayCallCounts Calls() const;

 private:
  void WatchLimit();
  void WatchTimers();
  // Returns the value of the timer's CPU clock: home plus remote time.
  [[nodiscard]] Nanos UsedOn(const CpuTimer& timer) const;

  HomeContext& context_;
  HomeProcess& process_;
  std::function<bool()> ask_;
  Nanos arrived_{};
  Nanos reported_{};                         // when usage_ was last reported
  wire::Usage usage_;                        // on the current node
  std::map<HostPid, CpuTime> thread_usage_;  // for per-thread CPU clocks
  std::optional<CpuLimit> cpu_limit_;        // set at the first departure
};

}  // namespace ssi

#endif  // SSI_DEPUTY_AWAY_USAGE_H_
