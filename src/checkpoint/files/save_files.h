// Copies the user's files that a job may have changed into a checkpoint, by
// reflink where possible. Called by TakeCheckpoint.
#ifndef SSI_CHECKPOINT_FILES_SAVE_FILES_H_
#define SSI_CHECKPOINT_FILES_SAVE_FILES_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/files/directory_prescan.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/draft.h"

namespace ssi::checkpoint {

struct FilesToSave {
  std::vector<std::string> directories;  // each --save DIR, and TMPDIR
  std::string left_out;                  // the checkpoint directory
  std::int64_t job_started_at = 0;       // CLOCK_REALTIME, ns
  std::uint64_t limit = 0;         // max. bytes to copy; reflinks are free
  bool include_open_files = true;  // include files open for writing elsewhere
  // A scan of `directories` from before the job stopped; may be null.
  std::shared_ptr<DirectoryPrescan> prescan = nullptr;
};

// Copies the files into `draft`, and records them and all other directory
// entries in `manifest`. The processes must be stopped. Files over the limit
// are recorded as LEFT_OUT, which is not an error.
Status SaveFiles(const FilesToSave& what, std::span<const HostPid> processes,
                 const Draft& draft, Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SAVE_FILES_H_
