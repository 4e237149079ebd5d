// Stores CRIU's image of a deleted file as pages. Used by Draft.
#ifndef SSI_CHECKPOINT_CRIU_GHOST_PAGES_H_
#define SSI_CHECKPOINT_CRIU_GHOST_PAGES_H_

#include <string>

#include "base/result.h"
#include "checkpoint/pages/page_writer.h"

namespace ssi::checkpoint {

// Like PageWriter::AddFile. The image has messages of varying length between
// the file's data, so no page would equal an earlier one. They are padded with
// a field that CRIU ignores.
Status AddGhostImage(PageWriter& writer, std::string path,
                     const std::string& source);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_GHOST_PAGES_H_
