// What a job has mapped of programs, libraries and data, for one that is
// restored: as it was, whatever is installed since.
#ifndef SSI_CHECKPOINT_FILES_SHOWN_PROGRAMS_H_
#define SSI_CHECKPOINT_FILES_SHOWN_PROGRAMS_H_

#include <string>
#include <vector>

#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/manifest.pb.h"
#include "checkpoint/space/job_place.h"
#include "checkpoint/store/store.h"

namespace ssi::checkpoint {

// Data that was too large to be kept, and is not as it was: a line each.
std::vector<std::string> ChangedData(const Manifest& manifest);

// The SHA-256 of those that this node does not have under their paths: a job
// from another node must bring them along.
std::vector<std::string> MissingPrograms(const Manifest& manifest);

// Without a name any more: criu is given it open.
struct GivenFile {
  std::string path;  // that it had
  UniqueFd fd;
};

// In `place`, kept programs lie over those that have replaced them. The rest
// has no name there.
Result<std::vector<GivenFile>> ShowPrograms(Store& store,
                                            const Manifest& manifest,
                                            JobPlace& place);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_FILES_SHOWN_PROGRAMS_H_
