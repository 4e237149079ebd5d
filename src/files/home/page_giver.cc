#include "files/home/page_giver.h"

#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <utility>

namespace ssi {

void PageGiver::Give(std::uint32_t file,
                     std::shared_ptr<const UniqueFd> descriptor) {
  const std::scoped_lock lock(mutex_);
  files_[file] = std::move(descriptor);
  given_.notify_all();
}

std::int64_t PageGiver::Read(const migration::WantedPages& wanted,
                             std::span<std::byte> into) {
  std::shared_ptr<const UniqueFd> file;
  {
    // Its first pages can be asked for before the loop has heard of it.
    constexpr std::chrono::seconds kLimit{2};
    std::unique_lock lock(mutex_);
    given_.wait_for(lock, kLimit, [&] { return files_.contains(wanted.file); });
    if (auto found = files_.find(wanted.file); found != files_.end()) {
      file = found->second;
    }
  }
  if (!file) {
    return -ENOENT;
  }
  std::size_t done = 0;
  while (done < into.size()) {
    const ssize_t size =
        ::pread(file->get(), into.data() + done, into.size() - done,
                static_cast<off_t>(wanted.offset + done));
    if (size < 0 && errno != EINTR) {
      return -errno;
    }
    if (size == 0) {
      break;
    }
    done += size > 0 ? static_cast<std::size_t>(size) : 0;
  }
  return static_cast<std::int64_t>(done);
}

}  // namespace ssi
