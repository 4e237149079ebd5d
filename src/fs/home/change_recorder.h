// The undo log as the file fast paths see it. It traps the calls of stand-ins,
// so a change that bypasses them must be reported here, or be one that it need
// not see. Implemented by JobUndoLog.
#ifndef SSI_FS_HOME_CHANGE_RECORDER_H_
#define SSI_FS_HOME_CHANGE_RECORDER_H_

#include <cstdint>
#include <optional>
#include <span>

#include "base/ids.h"

namespace ssi {

// Threads: event loop thread only.
class ChangeRecorder {
 public:
  virtual ~ChangeRecorder() = default;

  // Whether the job has a checkpoint, even one without an undo log. A guest can
  // outlive its home, and its direct changes would then race the rollback.
  [[nodiscard]] virtual bool MayRollBack() const = 0;

  // Changes only while all processes are at home. The methods below require it.
  [[nodiscard]] virtual bool IsRecording() const = 0;

  // Records and executes one write to an fd of the caller. Returns its count or
  // a negative errno, or nullopt if it must be tried again later.
  virtual std::optional<std::int64_t> Write(
      int fd, std::optional<std::uint64_t> offset,
      std::span<const std::byte> data) = 0;

  // Whether another node may write to this fd of a process.
  [[nodiscard]] virtual bool AllowsDirectWrites(HostPid pid, int fd) const = 0;
  virtual void BeginDirectWrites(HostPid pid, int fd) = 0;
  // Call once the process is known to run on no other node.
  virtual void EndDirectWrites(HostPid pid) = 0;
};

inline bool MayRollBack(const ChangeRecorder* recorder) {
  return recorder != nullptr && recorder->MayRollBack();
}

inline bool IsRecording(const ChangeRecorder* recorder) {
  return recorder != nullptr && recorder->IsRecording();
}

}  // namespace ssi

#endif  // SSI_FS_HOME_CHANGE_RECORDER_H_
