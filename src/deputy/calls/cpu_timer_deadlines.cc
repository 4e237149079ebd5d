#include "deputy/calls/cpu_timer_deadlines.h"

#include <algorithm>
#include <limits>

namespace ssi {

namespace {

bool IsSame(const CpuTimer& one, const CpuTimer& other) {
  return one.of == other.of &&
         (one.of != CpuTimer::Of::kPosix || one.line.id == other.line.id);
}

}  // namespace

CpuTimerDeadlines::CpuTimerDeadlines(const std::vector<CpuTimer>& timers,
                                     const Used& used) {
  for (const CpuTimer& timer : timers) {
    bool runs = timer.left > Nanos(0);
    entries_.push_back(
        {timer, runs ? std::optional(used(timer) + timer.left) : std::nullopt});
  }
}

const CpuTimerDeadlines::Entry* CpuTimerDeadlines::EntryOf(
    const CpuTimer& timer) const {
  auto found = std::ranges::find_if(entries_, [&timer](const Entry& entry) {
    return IsSame(entry.timer, timer);
  });
  return found == entries_.end() ? nullptr : &*found;
}

const CpuTimer* CpuTimerDeadlines::Find(const CpuTimer& timer) const {
  const Entry* entry = EntryOf(timer);
  return entry == nullptr ? nullptr : &entry->timer;
}

void CpuTimerDeadlines::Forget(const CpuTimer& timer) {
  std::erase_if(entries_, [&timer](const Entry& entry) {
    return IsSame(entry.timer, timer);
  });
}

void CpuTimerDeadlines::Set(const CpuTimer& timer, std::optional<Nanos> due) {
  int overrun = Overrun(timer);
  Forget(timer);
  entries_.push_back({timer, due, 0, overrun});
}

CpuTimer CpuTimerDeadlines::Show(const CpuTimer& timer,
                                 const Used& used) const {
  CpuTimer shown = timer;
  shown.left = shown.interval = Nanos(0);
  const Entry* entry = EntryOf(timer);
  if (entry != nullptr && entry->due && !entry->waits) {
    shown.left = std::max(Nanos(1), *entry->due - entry->Now(used));
    shown.interval = entry->timer.interval;
  }
  return shown;
}

int CpuTimerDeadlines::Overrun(const CpuTimer& timer) const {
  const Entry* entry = EntryOf(timer);
  return entry == nullptr ? 0 : entry->overrun;
}

void CpuTimerDeadlines::Fire(const Used& used, const Send& send) {
  for (Entry& entry : entries_) {
    entry.seen = entry.Now(used);
    if (!entry.due || entry.seen < *entry.due) {
      continue;
    }
    Nanos late = entry.seen - *entry.due;
    Nanos interval = entry.timer.interval;
    if (interval <= Nanos(0)) {
      entry.waits = !send(entry.timer, 0);
      if (!entry.waits) {
        entry.due.reset();
        entry.overrun = 0;
      }
      continue;
    }
    auto more = late / interval;
    constexpr std::int64_t kMaxOverrun = std::numeric_limits<int>::max();
    auto overrun = static_cast<int>(std::min(kMaxOverrun, entry.missed + more));
    bool sent = send(entry.timer, overrun);
    entry.overrun = sent ? overrun : entry.overrun;
    entry.missed = sent ? 0 : overrun + 1LL;
    *entry.due += interval * (more + 1);
  }
}

std::optional<Nanos> CpuTimerDeadlines::Next(const Used& used,
                                             const Rate& rate) const {
  std::optional<Nanos> next;
  for (const Entry& entry : entries_) {
    if (!entry.due) {
      continue;
    }
    auto threads = static_cast<std::int64_t>(rate(entry.timer));
    Nanos wait =
        (*entry.due - entry.Now(used)) / std::max<std::int64_t>(1, threads);
    next = next ? std::min(*next, wait) : wait;
  }
  return next;
}

std::vector<CpuTimer> CpuTimerDeadlines::Left(const Used& used) const {
  std::vector<CpuTimer> timers;
  for (const Entry& entry : entries_) {
    if (entry.due) {
      timers.push_back(entry.timer);
      timers.back().left = std::max(Nanos(1), *entry.due - entry.Now(used));
    }
  }
  return timers;
}

}  // namespace ssi
