// The temporary folder of a job that moves: its files come with the image, and
// their other names, and the times and rights of folders, come so.
//
// Both do nothing to a folder that is right already: both nodes may see it.
#ifndef SSI_JOB_WHOLE_DIRECTORY_METADATA_H_
#define SSI_JOB_WHOLE_DIRECTORY_METADATA_H_

#include <functional>
#include <string>

#include "base/result.h"

namespace ssi {

// The file with it, below the folder of an image.
inline constexpr const char* kShapeName = "shape";

// Writes the shape of `directory` to `file`. Nothing of it changes meanwhile.
Status NoteShape(const std::string& directory, const std::string& file);
// Gives it to `directory` when `put_files` has put all of its files there; that
// may be called twice.
Status GiveShape(const std::string& directory, const std::string& file,
                 const std::function<Status()>& put_files);

}  // namespace ssi

#endif  // SSI_JOB_WHOLE_DIRECTORY_METADATA_H_
