// Counts the system calls of a job that runs at home, classifies them with the
// call table, and estimates their cost on a remote node. Used by `ssirun
// --explain` (job/explain/explainer.h).
#ifndef SSI_SUPERVISOR_CALL_TALLY_H_
#define SSI_SUPERVISOR_CALL_TALLY_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "balancer/costs.h"
#include "base/ids.h"
#include "supervisor/call_table.h"

namespace ssi::supervisor {

// The overhead that a call would have on a remote node.
enum class RemoteCallCost : std::uint8_t {
  kNotified,   // answered on the remote node
  kRoundTrip,  // forwarded to home
  kHops,       // the process comes home for it
};

// Where a remote process's reads and writes of a file would execute.
enum class DataRoute : std::uint8_t {
  kAsTable,
  kThere,        // on the remote node
  kWriteBehind,  // at home, asynchronously
};

// Totals for the calls that have the same syscall number and handling.
struct TallyRow {
  int number = -1;
  std::string_view name;  // "?" if the table lacks the number
  CallClass call_class = CallClass::kComeHome;
  ComesHome comes_home = ComesHome::kNot;
  std::string_view reason;  // why it comes home, or else the row's note
  // The ioctl request or prctl option, if the table lacks it.
  std::optional<std::uint32_t> unknown_option;
  std::uint64_t count = 0;
  std::uint64_t round_trips = 0;
  std::uint64_t bytes = 0;  // transferred by reads and writes
};

// Classifies calls by number and arguments, as a guest's filter would.
//
// Owner: Explainer. A value type that never inspects a process.
class CallTally {
 public:
  // Counts one call of `process`. The returned reference stays valid.
  // `clone_flags` is for clone3, which passes them in memory; without them the
  // call is assumed to create a thread.
  TallyRow& Add(int nr, const CallArgs& args, HomePid process,
                std::optional<std::uint64_t> clone_flags = std::nullopt,
                DataRoute data = DataRoute::kAsTable);
  // Records that a read or write counted in `row` has transferred `bytes`.
  static void AddTransferred(TallyRow& row, std::uint64_t bytes);

  // By class, then number; rules give one number several rows.
  using Key = std::tuple<CallClass, int, std::string_view,
                         std::optional<std::uint32_t>>;
  [[nodiscard]] const std::map<Key, TallyRow>& rows() const { return rows_; }

 private:
  RemoteCallCost CostOf(int nr, const Decision& decision, const CallArgs& args,
                        HomePid process);

  std::map<Key, TallyRow> rows_;
  // The results that the remote node would have cached by now (IsResultCached).
  std::set<std::pair<HomePid, int>> kept_;
};

// Whether the handling of this call depends on the caller. If not, the
// `process` argument of CallTally::Add is irrelevant.
bool DependsOnCaller(int nr);

// Whether this is a read or write, whose result is the byte count transferred.
bool TransfersData(int nr);

struct RemoteEstimate {
  std::uint64_t round_trips = 0;
  std::uint64_t notified = 0;  // answered on the remote node
  std::uint64_t bytes = 0;
  std::uint64_t comes_home = 0;
  std::chrono::duration<double> calls{};  // round trips and notified
  std::chrono::duration<double> data{};
  std::chrono::duration<double> hops{};  // two for each call that comes home
  [[nodiscard]] std::chrono::duration<double> Sum() const {
    return calls + data + hops;
  }
};
// `costs` describes the link between the two nodes.
RemoteEstimate Estimate(const CallTally& tally, const balancer::Costs& costs);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_CALL_TALLY_H_
