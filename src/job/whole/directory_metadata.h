// Saves and restores the metadata of a job's temporary directory (hard links,
// modes, timestamps) in a whole-job migration; the file contents travel with
// the image. Entries that already match are left alone, since both nodes may
// see the directory. JobDeparture saves; the job host and the relay restore.
#ifndef SSI_JOB_WHOLE_DIRECTORY_METADATA_H_
#define SSI_JOB_WHOLE_DIRECTORY_METADATA_H_

#include <functional>
#include <string>

#include "base/result.h"

namespace ssi {

// Name of the metadata file in the image directory.
inline constexpr const char* kMetadataFileName = "shape";

// Writes the metadata of `directory`, which must not change meanwhile, to
// `file`.
Status SaveDirectoryMetadata(const std::string& directory,
                             const std::string& file);
// Calls `put_files`, possibly twice, to populate `directory`, and then applies
// the metadata in `file`.
Status RestoreDirectoryMetadata(const std::string& directory,
                                const std::string& file,
                                const std::function<Status()>& put_files);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_DIRECTORY_METADATA_H_
