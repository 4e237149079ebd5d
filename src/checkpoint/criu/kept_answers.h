#ifndef SSI_CHECKPOINT_CRIU_KEPT_ANSWERS_H_
#define SSI_CHECKPOINT_CRIU_KEPT_ANSWERS_H_

#include <optional>

#include "checkpoint/criu/own_variable.h"

namespace ssi::checkpoint {

// criu asks the kernel what it can do, which takes longer than to save a small
// job. It keeps the answers in a folder that it is told by its environment and
// that must be in memory.
//
// Owner:   on the stack of who starts criu, which has it in its environment.
// Threads: one, with no others beside it: the environment is this process's.
// Errors:  without such a folder criu asks again.
class KeptAnswers {
 public:
  KeptAnswers();
  ~KeptAnswers() = default;
  // Removes them, once a job needs no criu any more. That of another one asks
  // again.
  static void Forget();
  KeptAnswers(const KeptAnswers&) = delete;
  KeptAnswers& operator=(const KeptAnswers&) = delete;
  KeptAnswers(KeptAnswers&&) = delete;
  KeptAnswers& operator=(KeptAnswers&&) = delete;

 private:
  std::optional<OwnVariable> directory_;
};

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_KEPT_ANSWERS_H_
