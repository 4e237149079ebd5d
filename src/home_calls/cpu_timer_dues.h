#ifndef SSI_HOME_CALLS_CPU_TIMER_DUES_H_
#define SSI_HOME_CALLS_CPU_TIMER_DUES_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "process/time/cpu_timers.h"

namespace ssi {

// When timers on CPU time go off, of a process whose CPU time is a sum that
// only we know: a value without clocks and processes.
class CpuTimerDues {
 public:
  // The CPU time so far on the clock of a timer.
  using Used = std::function<Nanos(const CpuTimer&)>;
  // How many threads run on that clock at once, at most.
  using Rate = std::function<std::size_t(const CpuTimer&)>;
  // Sends the signal; false where one of this timer still waits. `overrun`: how
  // often it went off since the last one that was sent, this time apart.
  using Send = std::function<bool(const CpuTimer&, int overrun)>;

  // What is left of them counts from now on. One with nothing left stands
  // still.
  CpuTimerDues(const std::vector<CpuTimer>& timers, const Used& used);

  // Puts it in the place of the same timer, or adds it; it goes off when its
  // clock shows `due`, or stands still.
  void Set(const CpuTimer& timer, std::optional<Nanos> due);
  void Forget(const CpuTimer& timer);
  // The same timer: of that kind and, of a POSIX one, with that number.
  [[nodiscard]] const CpuTimer* Find(const CpuTimer& timer) const;
  // What it shows: all zero where it stands still.
  [[nodiscard]] CpuTimer Show(const CpuTimer& timer, const Used& used) const;
  // How often it went off between its last two signals.
  [[nodiscard]] int Overrun(const CpuTimer& timer) const;

  // Sends the signals of those that have gone off.
  void Fire(const Used& used, const Send& send);
  // The time that must pass before one can go off; nothing where none is left.
  [[nodiscard]] std::optional<Nanos> Next(const Used& used,
                                          const Rate& rate) const;
  // What is left of each, at least 1 ns.
  [[nodiscard]] std::vector<CpuTimer> Left(const Used& used) const;

 private:
  struct Entry {
    CpuTimer timer;
    std::optional<Nanos> due;  // on its clock; nothing: it stands still
    std::int64_t missed = 0;
    int overrun = 0;     // of its last signal
    bool waits = false;  // one that goes off once has, but for its signal
    // On its clock at the last look. What was used in user mode is an estimate
    // that may go back a little.
    Nanos seen{};

    [[nodiscard]] Nanos Now(const Used& used) const {
      return std::max(seen, used(timer));
    }
  };
  [[nodiscard]] const Entry* EntryOf(const CpuTimer& timer) const;

  std::vector<Entry> entries_;
};

}  // namespace ssi

#endif  // SSI_HOME_CALLS_CPU_TIMER_DUES_H_
