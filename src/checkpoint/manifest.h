// Serializes and parses a checkpoint's manifest. Used by the store and by the
// daemon's replica store. The file format:
//
//   ssi-checkpoint FORMAT RELEASE SHA256-OF-THE-REST\n
//   the message Manifest of manifest.proto
//
// The first line identifies the file to users (`head -1 manifest`) and to every
// release.
#ifndef SSI_CHECKPOINT_MANIFEST_H_
#define SSI_CHECKPOINT_MANIFEST_H_

#include <string>
#include <string_view>

#include "base/result.h"
#include "checkpoint/manifest.pb.h"

namespace ssi::checkpoint {

// Incremented when an older release would restore a checkpoint incorrectly. All
// formats up to this one can be read. 2: connections between processes of the
// job. 3: inputs and sparse files. 4: the undo log. 5: System V segments,
// inotify watches, containers, listeners that have moved, the senders of Unix
// datagrams, and packs of pages.
constexpr unsigned kManifestFormat = 5;

inline constexpr const char* kManifestName = "manifest";

std::string WriteManifest(const Manifest& manifest);

// Fails with kInvalid if the data is corrupt or not a manifest, and with
// kUnsupported, naming the release that wrote it, if the format is newer.
Result<Manifest> ReadManifest(std::string_view bytes);
// Reads that of a checkpoint's directory.
Result<Manifest> ReadManifestIn(const std::string& checkpoint);

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_MANIFEST_H_
