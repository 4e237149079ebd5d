#include "tasks/home/job_ids.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "base/clock.h"
#include "base/files.h"
#include "base/ids.h"
#include "base/paths.h"
#include "base/unique_fd.h"

namespace ssi::tasks {

namespace {

// A new counter must not repeat the ids of one that was lost.
std::uint32_t RandomJobIndex() {
  return static_cast<std::uint32_t>(RandomId() % JobIds::kCount);
}

// Unlike flock(2), a record lock holds between the clients of GPFS.
Result<std::uint32_t> ReserveJobIndexes(std::uint32_t count) {
  SSI_ASSIGN(const std::string directory, StateDir());
  SSI_TRY(MakeMissingDirectories(directory));
  SSI_ASSIGN(const UniqueFd file,
             Open(directory + "/job-id", O_RDWR | O_CREAT, 0600));
  std::string text(9, ' ');
  if (::lockf(file.get(), F_LOCK, 0) != 0 ||
      ::pread(file.get(), text.data(), text.size(), 0) < 0) {
    return FailErrno(errno, "read the job id");
  }
  const std::uint32_t first =
      ParseNumber<std::uint32_t>(text).value_or(RandomJobIndex());
  text = fmt::format("{:09}\n", (first + count) % JobIds::kCount);
  SSI_TRY(WriteAll(file.get(), text.data(), text.size()));
  if (::fdatasync(file.get()) != 0) {
    return FailErrno(errno, "write the job id");
  }
  return first;
}

}  // namespace

std::uint32_t JobIds::Reserve(std::uint32_t count) {
  for (;;) {
    if (const auto first = ReserveJobIndexes(count).value_or(RandomJobIndex());
        first + count <= kCount) {
      return kFirst + first;
    }
  }
}

std::uint32_t JobIds::Next() {
  constexpr std::uint32_t kLargestBlock = 4096;
  if (next_ == end_) {
    next_ = ReserveJobIndexes(block_).value_or(RandomJobIndex());
    end_ = next_ + block_;
    block_ = std::min(8 * block_, kLargestBlock);
  }
  return kFirst + next_++ % kCount;
}

}  // namespace ssi::tasks
