#include "checkpoint/criu/pagemap.h"

#include <fcntl.h>

#include <cstdint>
#include <optional>

#include "base/files.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/image_file.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/store/directories.h"
#include "process/kernel.h"

namespace ssi::checkpoint {

namespace {

constexpr std::uint32_t kPagemapMagic = 0x56084025;
constexpr std::uint32_t kPresent = 4;  // the contents are in the file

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
    return UnknownImage();
  }
  auto head = reader.Next<criu::PagemapHead>();
  if (!head || !head->has_pages_number()) {
    return UnknownImage();
  }
  Pagemap map;
  map.number = head->pages_number();
  while (!reader.AtEnd()) {
    auto entry = reader.Next<criu::PagemapEntry>();
    if (!entry || (entry->flags() & kPresent) == 0) {
      return UnknownImage();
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
    entry.set_few_pages(0);  // required, but CRIU uses `pages`
    entry.set_flags(kPresent);
    entry.set_pages(run.size / kPageSize);
    AppendMessage(entry, image);
  }
  return image;
}

Result<Pagemap> ReadPagemap(const std::string& path) {
  SSI_ASSIGN(std::string image, ReadFile(path, INT32_MAX));
  return ParsePagemap(image);
}

Status WritePagemap(const std::string& path, const Pagemap& map) {
  SSI_ASSIGN(const UniqueFd file, Open(path, O_WRONLY | O_TRUNC));
  const std::string image = FormatPagemap(map);
  SSI_TRY(WriteAll(file.get(), image.data(), image.size()));
  return FlushFile(file.get());
}

std::string NameOfPagesImage(std::uint64_t number) {
  return fmt::format("pages-{}.img", number);
}

}  // namespace ssi::checkpoint
