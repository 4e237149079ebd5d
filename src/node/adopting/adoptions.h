#ifndef SSI_NODE_ADOPTING_ADOPTIONS_H_
#define SSI_NODE_ADOPTING_ADOPTIONS_H_

#include <sys/types.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "balancer/cpu_credit.h"
#include "base/clock.h"
#include "base/loop.h"
#include "job/processes.h"
#include "node/adopting/adopted_past.h"
#include "node/adopting/adopters.h"
#include "node/adopting/strangers.h"
#include "node/control/control_server.h"
#include "proto/control.pb.h"

namespace ssi {

// The processes that ssirun did not start, and that this node looks after all
// the same. An adopted one is the head of a family, to which all below it
// belongs. At home a family is nothing but an entry here: this lists it and
// answers for it. It gets a home supervisor for a move, and that ends when all
// is home again (job/adoption/idle_exit.h).
//
// Owner:   the daemon.
// Threads: the loop's.
class Adoptions {
 public:
  using Respond = std::function<void(wire::Response)>;

  // `adopts`: whether all that computes is to be adopted, just now.
  Adoptions(Loop& loop, const Clock& clock, std::string node,
            ControlServer& jobs, std::function<bool()> adopts);

  // Of a process that no ssirun has: the answer, where it may not be asked for.
  [[nodiscard]] std::optional<wire::Response> Refuse(
      pid_t pid, const wire::Request& request) const;
  void Ask(pid_t pid, const wire::Request& request, const Respond& respond,
           int tries = 0);
  // Makes of what the jobs have listed a list with each family once.
  void Complete(const wire::ProcessesRequest& wanted,
                wire::ProcessesResponse& list) const;

  // Of a supervisor of adopted processes: why it is not to be; empty: it is.
  std::string OnRegister(const wire::RegisterJob& job);
  void OnParting(const wire::Parting& parting);

  // By the ids that their families have in lists.
  [[nodiscard]] std::map<std::string, pid_t> heads() const;
  // There is a family, or soon will be: the balancer should know the nodes.
  [[nodiscard]] bool Cares() const { return !families_.empty() || expects_; }

 private:
  enum class By : std::uint8_t { kPerson, kRule };
  struct Family {
    OneProcess head;
    By by;
    std::string id;
  };
  struct Known {
    OneProcess process;
    AdoptedPast past{};
  };

  void Look();
  // When it is to look again.
  Nanos AdoptByRule();
  void Adopt(pid_t pid, By by);
  // Of the family that has it; 0: none.
  [[nodiscard]] pid_t HeadOf(pid_t pid) const;
  AdoptedPast& PastOf(pid_t pid);
  void NoteWish(pid_t pid, const wire::Request& request);
  [[nodiscard]] bool GoesAway(const wire::Request& request) const;
  [[nodiscard]] std::optional<std::string> WhyBalancerMayNot(pid_t pid) const;
  [[nodiscard]] wire::Response AnswerAtHome(pid_t pid,
                                            const wire::Request& request) const;
  void OnAnswer(pid_t pid, const wire::Request& request,
                wire::Response& response);
  void Amend(wire::ProcessStatus& process) const;

  const Clock& clock_;
  std::string node_;
  ControlServer& jobs_;
  std::function<bool()> adopts_;
  Adopters adopters_;
  std::map<pid_t, Family> families_;  // by their heads
  std::map<pid_t, Known> known_;
  // They have a supervisor for a question alone, and are not adopted by that.
  std::set<pid_t> asked_why_;
  ActiveProcesses active_;
  balancer::CpuCredit cpu_credit_;
  std::map<pid_t, Nanos> passed_over_;  // until then
  bool expects_ = false;
  Timer timer_;
};

}  // namespace ssi

#endif  // SSI_NODE_ADOPTING_ADOPTIONS_H_
