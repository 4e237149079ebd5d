// The manifest of a checkpoint as bytes.
//
//   ssi-checkpoint FORMAT RELEASE SHA256-OF-THE-REST\n
//   the message Manifest of manifest.proto
//
// `head -1 manifest` tells people, and every release, what it is.
#ifndef SSI_CHECKPOINT_MANIFEST_H_
#define SSI_CHECKPOINT_MANIFEST_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Raised when an older release would restart a checkpoint wrongly; one that it
// restarts rightly has the older format still. Every format up to this one can
// be read. 2: connections between processes of the job. 3: inputs and sparse
// files.
constexpr unsigned kManifestFormat = 3;

std::string WriteManifest(const Manifest& manifest);

// kInvalid for what is damaged or no manifest; kUnsupported for a later format,
// with the release that wrote it.
Result<Manifest> ReadManifest(std::string_view bytes);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MANIFEST_H_
