#include "checkpoint/criu/ghost_pages.h"

#include <fcntl.h>

#include <algorithm>

#include "checkpoint/criu/image_file.h"
#include "checkpoint/criu_images.pb.h"
#include "fs/shared/file_hash.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

class GhostCopier {
 public:
  GhostCopier(PageWriter& writer, UniqueFd file, std::uint64_t size)
      : writer_(writer), file_(std::move(file)), left_(size) {}

  Status Run() {
    SSI_TRY(CopyData(2 * sizeof kImageMagic));
    SSI_ASSIGN(const auto head, CopyMessage<criu::GhostHead>());
    while (head.is_chunked() && left_ > 0) {
      SSI_ASSIGN(const auto chunk, CopyMessage<criu::GhostChunk>());
      SSI_TRY(CopyData(chunk.length()));
    }
    SSI_TRY(CopyData(left_));
    return writer_.Add(std::as_bytes(std::span(pending_)));
  }

 private:
  Status Read(void* data, std::uint64_t size) {
    if (size > left_) {
      return UnknownImage();
    }
    left_ -= size;
    return ReadAll(file_.get(), data, size);
  }

  // Leaves less than a page pending.
  Status CopyData(std::uint64_t size) {
    constexpr std::uint64_t kChunk = std::uint64_t{256} << 10;
    do {
      const std::uint64_t part = std::min(size, kChunk);
      pending_.resize(pending_.size() + part);
      SSI_TRY(Read(&pending_[pending_.size() - part], part));
      size -= part;
      const std::uint64_t whole = PageDown(pending_.size());
      SSI_TRY(writer_.Add(std::as_bytes(std::span(pending_).first(whole))));
      pending_.erase(0, whole);
    } while (size > 0);
    return {};
  }

  template <typename Message>
  Result<Message> CopyMessage() {
    std::uint32_t size = 0;
    SSI_TRY(Read(&size, sizeof size));
    std::string bytes(std::min<std::uint64_t>(size, left_), '\0');
    SSI_TRY(Read(bytes.data(), size));
    Message message;
    if (!message.ParseFromString(bytes)) {
      return UnknownImage();
    }
    // From this length on, a longer padding has the same prefix.
    constexpr std::size_t kMinPadding = 128;
    message.mutable_padding()->resize(kMinPadding);
    const std::uint64_t end =
        pending_.size() + sizeof size + message.ByteSizeLong();
    message.mutable_padding()->resize(kMinPadding + PageUp(end) - end);
    AppendMessage(message, pending_);
    return message;
  }

  PageWriter& writer_;
  UniqueFd file_;
  std::uint64_t left_;
  std::string pending_;
};

}  // namespace

Status AddGhostImage(PageWriter& writer, std::string path,
                     const std::string& source) {
  SSI_ASSIGN(UniqueFd file, Open(source, O_RDONLY));
  SSI_ASSIGN(const FileIdentity identity, IdentifyFile(file.get()));
  SSI_TRY(writer.BeginFile(std::move(path)));
  return GhostCopier(writer, std::move(file), identity.size).Run();
}

}  // namespace ssi::checkpoint
