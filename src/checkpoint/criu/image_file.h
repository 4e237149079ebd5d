// Reads and writes the framing of CRIU's image files. Used by edit_image.h
// and pagemap.cc.
#ifndef SSI_CHECKPOINT_CRIU_IMAGE_FILE_H_
#define SSI_CHECKPOINT_CRIU_IMAGE_FILE_H_

#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace ssi::checkpoint {

// An image consists of this magic number, a second one for the image type
// (CRIU's criu/include/magic.h), and protobuf messages.
inline constexpr std::uint32_t kImageMagic = 0x54564319;

inline std::unexpected<Error> UnknownImage() {
  return Fail(ErrorCode::kUnsupported,
              "this criu's image format differs from that of 4.2");
}

// Reads integers and messages sequentially from an image.
class ImageReader {
 public:
  explicit ImageReader(std::string_view image) : rest_(image) {}
  [[nodiscard]] bool AtEnd() const { return rest_.empty(); }

  std::optional<std::uint32_t> Number() {
    std::uint32_t number = 0;
    if (rest_.size() < sizeof number) {
      return std::nullopt;
    }
    std::memcpy(&number, rest_.data(), sizeof number);
    rest_.remove_prefix(sizeof number);
    return number;
  }
  // Reads a length-prefixed message.
  template <typename Message>
  std::optional<Message> Next() {
    auto size = Number();
    Message message;
    if (!size || *size > rest_.size() ||
        !message.ParseFromArray(rest_.data(), static_cast<int>(*size))) {
      return std::nullopt;
    }
    rest_.remove_prefix(*size);
    return message;
  }

 private:
  std::string_view rest_;
};

inline void AppendNumber(std::uint32_t number, std::string& image) {
  image.append(reinterpret_cast<const char*>(&number), sizeof number);
}

template <typename Message>
void AppendMessage(const Message& message, std::string& image) {
  AppendNumber(static_cast<std::uint32_t>(message.ByteSizeLong()), image);
  message.AppendToString(&image);
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_IMAGE_FILE_H_
