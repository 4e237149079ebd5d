// Which tasks have checkpoints, according to a journal. No I/O.
#ifndef SSI_TASKS_BATCH_CHECKPOINT_STATES_H_
#define SSI_TASKS_BATCH_CHECKPOINT_STATES_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace ssi::batch {

enum class CheckpointState : std::uint8_t {
  kNone,
  kSaved,     // its next start goes on from them
  kSetAside,  // it has failed, and goes on from them only on request
  kVoid,      // it was cancelled while it could not be saved
};

class CheckpointStates {
 public:
  static constexpr std::string_view kRecordKind = "checkpoint";

  // Returns the journal's record for a change.
  static std::string RecordOf(std::uint64_t id, CheckpointState state);
  // Takes what follows kRecordKind. Returns false if that is invalid.
  bool Apply(std::string_view fields);

  [[nodiscard]] CheckpointState Of(std::uint64_t id) const;
  void Set(std::uint64_t id, CheckpointState state);
  [[nodiscard]] bool empty() const { return states_.empty(); }

 private:
  std::map<std::uint64_t, CheckpointState> states_;  // except kNone
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_CHECKPOINT_STATES_H_
