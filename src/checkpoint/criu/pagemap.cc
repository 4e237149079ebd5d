#include "checkpoint/criu/pagemap.h"

#include <cstdint>
#include <cstring>
#include <optional>

#include "base/files.h"
#include "checkpoint/criu_images.pb.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

// Every image begins with them (criu/include/magic.h there): that it is one
// that others may read, and of which kind.
constexpr std::uint32_t kImageMagic = 0x54564319;
constexpr std::uint32_t kPagemapMagic = 0x56084025;
constexpr std::uint32_t kPresent = 4;  // the contents are in the file

std::unexpected<Error> Unknown() {
  return Fail(ErrorCode::kUnsupported,
              "this criu writes its images in another way than 4.2");
}

// Takes numbers and messages from the front of an image.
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
  // Each has its length before it.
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

void AppendNumber(std::uint32_t number, std::string& image) {
  image.append(reinterpret_cast<const char*>(&number), sizeof number);
}

template <typename Message>
void AppendMessage(const Message& message, std::string& image) {
  AppendNumber(static_cast<std::uint32_t>(message.ByteSizeLong()), image);
  message.AppendToString(&image);
}

void Append(MemoryRun run, std::vector<MemoryRun>& runs) {
  if (!runs.empty() && runs.back().address + runs.back().size == run.address) {
    runs.back().size += run.size;
  } else {
    runs.push_back(run);
  }
}

}  // namespace

Result<Pagemap> ParsePagemap(std::string_view image) {
  ImageReader reader(image);
  if (reader.Number() != kImageMagic || reader.Number() != kPagemapMagic) {
    return Unknown();
  }
  auto head = reader.Next<criu::PagemapHead>();
  if (!head || !head->has_pages_number()) {
    return Unknown();
  }
  Pagemap map;
  map.number = head->pages_number();
  while (!reader.AtEnd()) {
    auto entry = reader.Next<criu::PagemapEntry>();
    if (!entry || (entry->flags() & kPresent) == 0) {
      return Unknown();
    }
    const std::uint64_t pages =
        entry->has_pages() ? entry->pages() : entry->few_pages();
    Append({entry->address(), pages * kPageSize}, map.runs);
  }
  return map;
}

std::string FormatPagemap(const Pagemap& map) {
  std::string image;
  AppendNumber(kImageMagic, image);
  AppendNumber(kPagemapMagic, image);
  criu::PagemapHead head;
  head.set_pages_number(map.number);
  AppendMessage(head, image);
  for (const auto& run : map.runs) {
    criu::PagemapEntry entry;
    entry.set_address(run.address);
    entry.set_few_pages(0);  // criu wants it, and reads `pages`
    entry.set_flags(kPresent);
    entry.set_pages(run.size / kPageSize);
    AppendMessage(entry, image);
  }
  return image;
}

Result<Pagemap> ReadPagemap(const std::string& path) {
  SSI_ASSIGN(std::string image, ReadFile(path));
  return ParsePagemap(image);
}

}  // namespace ssi::checkpoint
