// Expiry and overrun bookkeeping for the emulated CPU-time timers of a remote
// process, whose CPU time is a sum over nodes that no kernel knows. Pure logic,
// without clocks or processes. Used by CpuTimerWatch.
#ifndef SSI_DEPUTY_CALLS_CPU_TIMER_DEADLINES_H_
#define SSI_DEPUTY_CALLS_CPU_TIMER_DEADLINES_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "process/time/cpu_timers.h"

namespace ssi {

class CpuTimerDeadlines {
 public:
  // Returns the current value of the timer's CPU clock.
  using Used = std::function<Nanos(const CpuTimer&)>;
  // Returns the maximum number of threads that advance that clock at once.
  using Rate = std::function<std::size_t(const CpuTimer&)>;
  // Sends the timer's signal. Returns false if its previous signal is still
  // pending. `overrun` counts the additional expirations since the last signal.
  using Send = std::function<bool(const CpuTimer&, int overrun)>;

  // Each timer's remaining time counts from now; 0 means disarmed.
  CpuTimerDeadlines(const std::vector<CpuTimer>& timers, const Used& used);

  // Adds or replaces a timer. It expires when its clock reaches `due`; nullopt
  // disarms it.
  void Set(const CpuTimer& timer, std::optional<Nanos> due);
  void Forget(const CpuTimer& timer);
  // Finds the timer of the same kind and, for a POSIX timer, with the same id.
  [[nodiscard]] const CpuTimer* Find(const CpuTimer& timer) const;
  // Returns the current setting, as timer_gettime(2) would; zero if disarmed.
  [[nodiscard]] CpuTimer Show(const CpuTimer& timer, const Used& used) const;
  // Returns the number of expirations between the timer's last two signals.
  [[nodiscard]] int Overrun(const CpuTimer& timer) const;

  // Sends the signals of all expired timers.
  void Fire(const Used& used, const Send& send);
  // Returns the minimum real time until an expiry; nullopt if no timer is
  // armed.
  [[nodiscard]] std::optional<Nanos> Next(const Used& used,
                                          const Rate& rate) const;
  // Returns the armed timers with their remaining time, at least 1 ns each.
  [[nodiscard]] std::vector<CpuTimer> Left(const Used& used) const;

 private:
  struct Entry {
    CpuTimer timer;
    std::optional<Nanos> due;  // on its clock; nullopt: disarmed
    std::int64_t missed = 0;
    int overrun = 0;     // of its last signal
    bool waits = false;  // expired one-shot, signal not yet sent
    // The clock's value at the last sample. User time is an estimate and may go
    // back slightly.
    Nanos seen{};

    [[nodiscard]] Nanos Now(const Used& used) const {
      return std::max(seen, used(timer));
    }
  };
  [[nodiscard]] const Entry* EntryOf(const CpuTimer& timer) const;

  std::vector<Entry> entries_;
};

}  // namespace ssi

#endif  // SSI_DEPUTY_CALLS_CPU_TIMER_DEADLINES_H_
