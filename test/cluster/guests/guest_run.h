// Runs one guest program in one mode (native, home, remote, hopping) for the
// tests in cluster/guests. The caller polls Tick(), so that several guests can
// run concurrently.
#ifndef SSI_TEST_CLUSTER_GUESTS_GUEST_RUN_H_
#define SSI_TEST_CLUSTER_GUESTS_GUEST_RUN_H_

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cluster/guests/guest_list.h"
#include "support/cluster.h"
#include "support/modes.h"

namespace ssi::test {

enum class GuestMode { kNative, kHome, kAway, kHopping };
const char* NameOf(GuestMode mode);

// Whether the guests' directories exist only at home or on all nodes.
// kBesideShared: they are at home, while another directory is shared.
enum class GuestFiles { kAtHome, kShared, kBesideShared };

struct GuestPace {
  double seconds = 1;  // what @ stands for
  std::chrono::milliseconds hop_every{250};
  // Each of thousands of calls may have to wait for a CPU, twice.
  std::chrono::milliseconds limit{120000};
  // The guest is asked to exit after this many hops or, if it does not hop,
  // once it was seen on the remote node. 0: never.
  int enough_hops = 0;
  GuestFiles files = GuestFiles::kAtHome;
};

// The outcome as observed from outside (`result`, `witnessed`, `moves`) and as
// --stats reports it (the rest).
struct GuestOutcome {
  RunResult result;
  bool witnessed = false;  // seen below n2's daemon in /proc
  int moves = 0;           // that ssictl answered with success
  std::set<std::string> refusals;
  int counted_moves = 0;
  int recalls_for_signals = 0;
  std::set<std::string> failed_moves;
  std::map<std::string, std::uint64_t> came_home;
  std::map<std::string, std::uint64_t> home_calls;
};

class GuestInMode {
 public:
  // `directory`: fresh, for its files and output.
  GuestInMode(const Cluster& cluster, const GuestRun& guest, GuestMode mode,
              const GuestPace& pace, std::string directory);

  // False once it has ended or its time limit has passed.
  bool Tick();
  [[nodiscard]] const GuestRun& guest() const { return guest_; }
  [[nodiscard]] const GuestPace& pace() const { return pace_; }
  // Call after the guest has exited.
  GuestOutcome Outcome();

 private:
  Child Start();
  [[nodiscard]] std::vector<std::string> Command() const;
  void FindCommand();
  void Look();
  void Hop();
  void EndEarly() const;
  [[nodiscard]] std::string WhereItHangs() const;

  const Cluster& cluster_;
  const GuestRun& guest_;
  GuestMode mode_;
  GuestPace pace_;
  std::string directory_;
  std::optional<Child> writer_;  // of stdin, for `lines`
  Child child_;
  pid_t command_ = -1;
  std::chrono::steady_clock::time_point started_;
  std::chrono::steady_clock::time_point next_hop_;
  GuestOutcome outcome_;
  std::size_t hops_ = 0;  // tried
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_GUESTS_GUEST_RUN_H_
