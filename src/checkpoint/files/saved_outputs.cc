#include "checkpoint/files/saved_outputs.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "base/unique_fd.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/store/packing.h"
#include "checkpoint/streams/saved_streams.h"
#include "fs/shared/file_hash.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {
namespace {

// The job is stopped meanwhile, and its output grows with each checkpoint.
constexpr std::uint64_t kMaxOutputCopy = std::uint64_t{64} << 20;

// Hashes the last part of the saved output. A size alone would miss a file that
// was emptied and has grown again.
Result<std::string> FingerprintOf(const Stream& stream) {
  constexpr std::uint64_t kLength = std::uint64_t{64} << 10;
  SSI_ASSIGN(const UniqueFd file, Open(stream.path(), O_RDONLY | O_NONBLOCK));
  std::string bytes(std::min(kLength, stream.size()), '\0');
  ::lseek(file.get(), static_cast<off_t>(stream.size() - bytes.size()),
          SEEK_SET);
  SSI_TRY(ReadAll(file.get(), bytes.data(), bytes.size()));
  return Sha256Of(bytes.data(), bytes.size());
}

// Returns "" if the checkpoint has no copy of the file.
std::string StoredNameOf(const Manifest& manifest, const std::string& path) {
  for (const Stream& stream : manifest.streams()) {
    if (stream.path() == path && !stream.stored().empty()) {
      return stream.stored();
    }
  }
  const auto file = std::ranges::find(manifest.files(), path, &JobFile::path);
  return file == manifest.files().end() ? "" : file->stored();
}

}  // namespace

Status SaveOutputs(const Draft& draft, std::uint64_t limit,
                   Manifest& manifest) {
  for (Stream& stream : *manifest.mutable_streams()) {
    if (stream.fd() == STDIN_FILENO || stream.size() == 0) {
      continue;
    }
    const auto fingerprint = FingerprintOf(stream);
    // On a remote node, the path of a relayed output may name another file.
    if (!fingerprint ||
        (!IsFile(stream) &&
         StatFile(stream.path()).value_or(FileStat()).size != stream.size())) {
      continue;
    }
    if ((stream.flags() & O_APPEND) != 0) {
      stream.set_fingerprint(*fingerprint);
    }
    if (stream.size() <= std::min(limit, kMaxOutputCopy) &&
        StoredNameOf(manifest, stream.path()).empty()) {
      stream.set_stored(fmt::format("{}/output-{}", kFilesName, stream.fd()));
      SSI_TRY(AppendPart(stream.path(), 0, stream.size(),
                         draft.directory() + "/" + stream.stored(),
                         Durability::kFlushed));
    }
  }
  return {};
}

bool HasLostOutput(const Stream& stream) {
  return StatFile(stream.path()).value_or(FileStat()).size <
             SavedSizeOf(stream) ||
         (!stream.fingerprint().empty() &&
          FingerprintOf(stream).value_or(stream.fingerprint()) !=
              stream.fingerprint());
}

const StoredFile* FindSavedOutput(const Manifest& manifest,
                                  const Stream& stream) {
  const StoredFile* copy =
      FindStored(manifest, StoredNameOf(manifest, stream.path()));
  return copy != nullptr && copy->size() >= SavedSizeOf(stream) ? copy
                                                                : nullptr;
}

}  // namespace ssi::checkpoint
