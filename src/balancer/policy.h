// Which process would be better off on which node. Values in, a decision out:
// no clock, no input and output, and chance is the caller's.
#ifndef SSI_BALANCER_POLICY_H_
#define SSI_BALANCER_POLICY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "balancer/costs.h"
#include "base/clock.h"

namespace ssi::balancer {

// A node as it is known: the newest word of it, and what was sent there since.
struct NodeView {
  std::string name;
  Nanos age{};  // of the loads
  // Threads that compute or wait for a CPU, on average.
  double runnable = 0;
  double owner = 0;   // of these, the ones that ssi has nothing to do with
  double guests = 0;  // and those of other homes, where that is known
  double cpus = 1;
  double speed = 1;  // of each; 1: a standard one
  std::uint64_t memory_total = 0;
  std::uint64_t memory_free = 0;
  // Part of the time that something there waited for memory (PSI "some").
  double memory_pressure = 0;
  // Why nothing can be sent there, in words; empty: it can. Home is never
  // closed for its own.
  std::string closed{};
  bool keeps = false;     // a person says that nothing is moved away from it
  bool shares = false;    // its CPUs evenly between its owner and guests
  bool one_home = false;  // has all the jobs that are there
  // Guests see a CPU there that can do more than home's: what they load may
  // choose instructions with which they cannot go on at home.
  bool more_than_home = false;
  Costs costs{};  // of the way between home and it
};

// A process of this node's jobs that may be moved.
struct ProcessView {
  std::int32_t pid = 0;
  std::string where;  // empty: nowhere yet
  // Its part of the runnable threads there.
  double work = 0;
  // CPU time so far. Of a process that has run for t, half run for another t
  // (Harchol-Balter and Downey, "Exploiting process lifetime distributions for
  // dynamic load balancing", 1997), so this is what is expected to come...
  Nanos used{};
  // ...unless others of its program have told more (program_book.h).
  std::optional<Nanos> expected{};
  std::uint64_t memory = 0;  // that a move sends
  // That it will have, as its user says. The node where it is has counted it.
  std::uint64_t need = 0;
  [[nodiscard]] std::uint64_t Needs() const { return std::max(memory, need); }
  double growth = 0;  // of it, bytes a second
  // For each second of CPU time: calls that are home's, bytes that its reads
  // and writes move, and calls that only home can make, for which it comes home
  // and goes back: above all each child that it starts.
  double home_calls = 0;
  double home_bytes = 0;
  double returns = 0;
  // Away: the part of its time that it spends on the way home and back.
  double waiting = 0;
  Nanos settled{};  // since it came to where it is
  // Besides home, it may only be on these; empty: on all.
  std::vector<std::string> near{};
  std::vector<std::string> refused{};  // nodes that would not take it lately
  int nice = 0;  // nice(2): what it gets of a CPU that others want too
  // It is all of a job, which criu makes again where it goes; it asks home for
  // nothing then.
  bool whole = false;
};

struct Settings {
  // By how much faster a process must be elsewhere, so that noise in the loads
  // moves nothing.
  double least_gain = 1.15;
  // One that spends more than this part of its time on the way home is helped
  // at once, and by less.
  double most_waiting = 0.05;
  double least_gain_of_waiting = 1.05;
  // A node whose CPU can do more than home's must be better by this much more
  // than an equal one.
  double risk_of_more = 1.5;
  // A process shows what it is first, and again where it has come to.
  Nanos least_used = std::chrono::milliseconds(100);
  Nanos residence = std::chrono::seconds(2);
  // A whole job stands still longer for each move, and by so much at least.
  Nanos residence_of_whole = std::chrono::seconds(10);
  Nanos least_move_of_whole = std::chrono::milliseconds(250);
  double least_work = 0.3;
  // Nobody knows whether a process ends just after its move: so its memory may
  // take this part of the time that it has run for, and no job loses more.
  double most_at_stake = 0.1;
  Nanos never_at_stake = std::chrono::milliseconds(50);  // as any move takes
  // Memory in use above this part of a node's is pressure, which outranks CPUs;
  // and so is what will be in use so much later. What has less than a part of
  // the node's memory does not help by leaving.
  double crowded_memory = 0.9;
  Nanos memory_ahead = std::chrono::seconds(3);
  double least_memory = 0.01;
  double memory_pressure = 0.2;
};

struct Choice {
  std::int32_t pid = 0;
  std::string from;
  std::string to;
  std::string why;  // in words, with the numbers
  // It cannot stay where it is: what the way takes does not count.
  bool for_memory = false;
};

// What it would be for a process to be on a node.
struct Candidate {
  std::string node;
  double cost = 0;     // marginal, of all resources
  double speed = 0;    // that it would have; 1: a standard CPU of its own
  std::string closed;  // why it cannot go there; empty: it can, or is there
};

// What was found of one process, for people.
struct Finding {
  enum class Kind : std::uint8_t {
    kGoes,      // it would be better off on `to`
    kIdle,      // it hardly computes
    kYoung,     // it has only begun to
    kJustCame,  // to where it is
    kKept,      // by a person who says that its node keeps all
    kBestHere,  // no node is so much better that a move pays
  };
  std::int32_t pid = 0;
  Kind kind = Kind::kBestHere;
  std::string to;
  std::string why;
  std::vector<Candidate> nodes;  // those looked at, the cheapest first
};

struct Decision {
  std::optional<Choice> choice;  // the one move that is worth most
  std::vector<Finding> findings;
};

using Random = std::function<std::size_t(std::size_t below)>;

// `home`: the node of the processes. `random(n)` is a number below n, for nodes
// that are as good as each other: else all that look at the same moment would
// choose the same one.
//
// The node is chosen by its marginal cost (Amir, Awerbuch, Barak, Borgstrom and
// Keren, "An opportunity cost approach for job assignment in a scalable
// computing cluster", 2000): the use of each resource is an exponent, so that
// what is scarce is dear. Whether it is worth a move is judged by what the
// process itself gains.
Decision Decide(const std::vector<NodeView>& nodes,
                const std::vector<ProcessView>& processes,
                const std::string& home, const Settings& settings,
                const Random& random);

// The choice of Decide without its findings. It skips the processes that cannot
// win, which lets the simulator run thousands of nodes.
std::optional<Choice> Choose(const std::vector<NodeView>& nodes,
                             const std::vector<ProcessView>& processes,
                             const std::string& home, const Settings& settings,
                             const Random& random);

// Where a process that is to begin costs least: the same costs, with nothing to
// be sent. Home, where that is as good as any.
std::string Place(const std::vector<NodeView>& nodes,
                  const ProcessView& process, const std::string& home,
                  const Settings& settings, const Random& random);

}  // namespace ssi::balancer

#endif  // SSI_BALANCER_POLICY_H_
