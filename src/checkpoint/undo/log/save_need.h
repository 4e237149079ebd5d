// Why a job should be saved before its next periodic checkpoint.
#ifndef SSI_CHECKPOINT_UNDO_LOG_SAVE_NEED_H_
#define SSI_CHECKPOINT_UNDO_LOG_SAVE_NEED_H_

#include <cstdint>

namespace ssi::undo {

// In order of urgency.
enum class SaveNeed : std::uint8_t {
  kNone,
  kReported,     // a rollback would take back work that the outside may know of
  kIrrevocable,  // it would be refused, as after a submission
};

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_LOG_SAVE_NEED_H_
