// Reads and rewrites CRIU's uncompressed image files. Used before a restore and
// after a dump.
#ifndef SSI_CHECKPOINT_CRIU_EDIT_IMAGE_H_
#define SSI_CHECKPOINT_CRIU_EDIT_IMAGE_H_

#include <fcntl.h>

#include <string>
#include <utility>
#include <vector>

#include "base/files.h"
#include "base/result.h"
#include "base/unique_fd.h"
#include "checkpoint/criu/image_file.h"
#include "checkpoint/store/directories.h"

namespace ssi::checkpoint {

template <typename Entry>
struct CriuImage {
  std::string magic;
  std::vector<Entry> entries;
};

template <typename Entry>
Result<CriuImage<Entry>> ReadImage(const std::string& path) {
  SSI_ASSIGN(const std::string bytes, ReadFile(path));
  ImageReader reader(bytes);
  if (reader.Number() != kImageMagic || !reader.Number()) {
    return UnknownImage();
  }
  CriuImage<Entry> image{bytes.substr(0, 2 * sizeof kImageMagic), {}};
  while (!reader.AtEnd()) {
    auto entry = reader.Next<Entry>();
    if (!entry) {
      return UnknownImage();
    }
    image.entries.push_back(*std::move(entry));
  }
  return image;
}

template <typename Entry>
Status WriteImage(const std::string& path, const CriuImage<Entry>& image) {
  std::string bytes = image.magic;
  for (const Entry& entry : image.entries) {
    AppendMessage(entry, bytes);
  }
  SSI_ASSIGN(const UniqueFd file,
             Open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600));
  SSI_TRY(WriteAll(file.get(), bytes.data(), bytes.size()));
  return FlushFile(file.get());
}

// Calls `edit` for each entry of the image, and writes the results back.
template <typename Entry, typename Edit>
Status EditImage(const std::string& path, Edit edit) {
  SSI_ASSIGN(auto image, ReadImage<Entry>(path));
  for (Entry& entry : image.entries) {
    edit(entry);
  }
  return WriteImage(path, image);
}

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_CRIU_EDIT_IMAGE_H_
