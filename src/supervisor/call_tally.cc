#include "supervisor/call_tally.h"

#include <sched.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>

#include "supervisor/new_task.h"
#include "supervisor/pieces.h"

namespace ssi::supervisor {

namespace {

bool IsClock(int nr) {
  return nr >= SYS_clock_gettime && nr <= SYS_clock_nanosleep;
}

void ComeHome(Decision& decision, std::string_view reason) {
  decision.call_class = CallClass::kComeHome;
  decision.comes_home = ComesHome::kForNow;
  decision.note = reason;
}

// The table leaves this decision to fs/away/file_mapper.cc.
bool SharesWritably(const Decision& decision, const CallArgs& args) {
  return decision.special == Special::kMapFile &&
         (args[3] & MAP_TYPE) == MAP_SHARED && (args[2] & PROT_WRITE) != 0;
}

}  // namespace

bool DependsOnCaller(int nr) {
  const CallRow* row = FindCall(nr);
  return IsResultCached(nr) || IsClock(nr) ||
         (row != nullptr && row->Has(kOwnPid));
}

bool TransfersData(int nr) {
  const CallRow* row = FindCall(nr);
  return row != nullptr && std::ranges::any_of(row->args, [](const Arg& arg) {
           return arg.kind == ArgKind::kData || arg.kind == ArgKind::kVector;
         });
}

RemoteCallCost CallTally::CostOf(int nr, const Decision& decision,
                                 const CallArgs& args, HomePid process) {
  switch (decision.call_class) {
    case CallClass::kLocal:
    case CallClass::kSharedFile:
    case CallClass::kAdapted:
      return RemoteCallCost::kNotified;
    case CallClass::kLocalTold:
      // A mask change waits for home if it unblocks a signal, which cannot be
      // determined without the previous mask.
      return decision.special == Special::kSignalReturn ||
                     (decision.special == Special::kSignalMask &&
                      args[0] != SIG_BLOCK)
                 ? RemoteCallCost::kRoundTrip
                 : RemoteCallCost::kNotified;
    case CallClass::kHomeKnown:
      return IsResultCached(nr) && !kept_.insert({process, nr}).second
                 ? RemoteCallCost::kNotified
                 : RemoteCallCost::kRoundTrip;
    case CallClass::kBoth:
    case CallClass::kHome:
    case CallClass::kLife:
      return RemoteCallCost::kRoundTrip;
    case CallClass::kComeHome:
      return RemoteCallCost::kHops;
  }
  return RemoteCallCost::kHops;
}

TallyRow& CallTally::Add(int nr, const CallArgs& args, HomePid process,
                         std::optional<std::uint64_t> clone_flags,
                         DataRoute data) {
  Decision decision = Decide(nr, args, process);
  if (data == DataRoute::kThere) {
    decision.call_class = CallClass::kSharedFile;
  }
  if (SharesWritably(decision, args)) {
    ComeHome(decision, FindCall(SYS_mmap)->note);
  }
  if (nr == SYS_clone) {
    clone_flags = args[0] & ~std::uint64_t{CSIGNAL};
  }
  if (clone_flags && NewTaskOf(*clone_flags) == NewTask::kAtHome) {
    ComeHome(decision, kCloneAtHomeReason);
  }
  if (decision.special == Special::kCredentials) {
    std::erase_if(
        kept_, [process](const auto& known) { return known.first == process; });
  }
  auto unknown = UnknownOption(decision, args);
  TallyRow& row = rows_[{decision.call_class, nr, decision.note, unknown}];
  row.number = nr;
  row.name = decision.row == nullptr ? "?" : decision.row->name;
  row.call_class = decision.call_class;
  row.comes_home = decision.comes_home;
  row.reason = decision.note;
  row.unknown_option = unknown;
  ++row.count;
  if (data != DataRoute::kWriteBehind &&
      CostOf(nr, decision, args, process) == RemoteCallCost::kRoundTrip) {
    ++row.round_trips;
  }
  return row;
}

void CallTally::AddTransferred(TallyRow& row, std::uint64_t bytes) {
  row.bytes += bytes;
  // The pieces after the first.
  if (bytes > 0 && row.call_class != CallClass::kSharedFile) {
    row.round_trips += (bytes - 1) / kMaxCallData;
  }
}

RemoteEstimate Estimate(const CallTally& tally, const balancer::Costs& costs) {
  RemoteEstimate made;
  std::uint64_t in_place = 0;
  for (const auto& [key, row] : tally.rows()) {
    if (row.call_class == CallClass::kComeHome) {
      made.comes_home += row.count;
      continue;
    }
    made.round_trips += row.round_trips;
    made.notified += row.count - std::min(row.count, row.round_trips);
    in_place += row.call_class == CallClass::kSharedFile ? row.count : 0;
    made.bytes += row.bytes;
  }
  auto times = [](std::uint64_t count, std::chrono::nanoseconds each) {
    return std::chrono::duration<double>(each) * static_cast<double>(count);
  };
  made.calls = times(made.round_trips, costs.call) +
               times(made.notified - in_place, costs.answer);
  made.data = std::chrono::duration<double>(static_cast<double>(made.bytes) /
                                            costs.bytes_per_second);
  made.hops = times(2 * made.comes_home, costs.move);
  return made;
}

}  // namespace ssi::supervisor
