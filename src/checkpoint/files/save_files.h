#ifndef SSI_CHECKPOINT_FILES_SAVE_FILES_H_
#define SSI_CHECKPOINT_FILES_SAVE_FILES_H_

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "checkpoint/files/early_look.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/store/draft.h"

namespace ssi::checkpoint {

struct FilesToSave {
  std::vector<std::string> directories;  // the working folder and each --save DIR
  std::string left_out;              // the folder of the checkpoints
  std::int64_t job_started_at = 0;   // CLOCK_REALTIME, ns
  std::uint64_t limit = 0;  // bytes that are copied; shared ones cost nothing
  bool open_ones = true;    // also those that are open for writing elsewhere
  // At those folders, from before the job stopped; null: there was none.
  std::shared_ptr<EarlyLook> early_look = nullptr;
};

// Copies what the job can have changed into the draft and notes it, and all
// else in its folders, in `manifest`. The processes stand still. What does not
// fit is noted as LEFT_OUT: no error.
Status SaveFiles(const FilesToSave& what, std::span<const HostPid> processes,
                 const Draft& draft, Manifest& manifest);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SAVE_FILES_H_
