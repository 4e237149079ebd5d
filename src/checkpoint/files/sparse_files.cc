#include "checkpoint/files/sparse_files.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include <fmt/format.h>

#include "base/unique_fd.h"
#include "fs/shared/file_hash.h"

namespace ssi::checkpoint {

std::uint64_t HolesOf(std::uint64_t size, std::uint64_t blocks) {
  constexpr std::uint64_t kLeast = std::uint64_t{1} << 20;
  const std::uint64_t used = blocks * 512;
  return size > 2 * used + kLeast ? size - used : 0;
}

std::uint64_t NextData(int fd, std::uint64_t offset) {
  off_t data = ::lseek(fd, static_cast<off_t>(offset), SEEK_DATA);
  if (data < 0 && errno == ENXIO) {
    data = ::lseek(fd, 0, SEEK_END);
  }
  return data < 0 ? offset : static_cast<std::uint64_t>(data);
}

Result<std::string> HashOfSparseFile(int fd, std::uint64_t size) {
  constexpr std::uint64_t kBlock = std::uint64_t{64} << 10;
  std::string hash = std::to_string(size);
  std::string block;
  for (std::uint64_t at = 0; at < size; at += kBlock) {
    at = std::max(at, std::min(NextData(fd, at), size) / kBlock * kBlock);
    block.resize(std::min(kBlock, size - at));
    if (::lseek(fd, static_cast<off_t>(at), SEEK_SET) < 0) {
      return FailErrno(errno, "seek");
    }
    SSI_TRY(ReadAll(fd, block.data(), block.size()));
    if (block.find_first_not_of('\0') != std::string::npos) {
      block += fmt::format("{:016x}{}", at, hash);
      hash = Sha256Of(block.data(), block.size());
    }
  }
  return Sha256Of(hash.data(), hash.size());
}

}  // namespace ssi::checkpoint
