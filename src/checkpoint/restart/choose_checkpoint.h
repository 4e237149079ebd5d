// Chooses the checkpoint from which a job or task goes on. Used by PlanRestart.
#ifndef SSI_CHECKPOINT_RESTART_CHOOSE_CHECKPOINT_H_
#define SSI_CHECKPOINT_RESTART_CHOOSE_CHECKPOINT_H_

#include <optional>
#include <string>

#include "checkpoint/restart/restart_point.h"
#include "checkpoint/restart/restarted_job.h"
#include "checkpoint/restart/verdict.h"

namespace ssi {

enum class IfDamaged : std::uint8_t { kRefuse, kUsePrevious };

// Returns the `named` checkpoint, or else the newest that a rollback has not
// superseded, once its files are verified and this user may restore it.
Planned<RestartedJob> ChooseCheckpoint(const std::string& directory,
                                       std::optional<NamedCheckpoint> named,
                                       IfDamaged if_damaged,
                                       const NoticePrinter& say);

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_CHOOSE_CHECKPOINT_H_
