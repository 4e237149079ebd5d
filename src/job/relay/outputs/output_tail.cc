#include "job/relay/outputs/output_tail.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "checkpoint/store/directories.h"
#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"
#include "job/relay/outputs/own_messages.h"

namespace ssi {
namespace {

// Returns what lies between the job's extents, or nullopt if that is anything
// but messages.
Result<std::optional<std::string>> MessagesIn(const OutputTail& tail,
                                              const UniqueFd& file,
                                              std::uint64_t size) {
  constexpr std::uint64_t kMaxGapRead = std::uint64_t{16} << 20;
  undo::Extents own = Clip(tail.own, tail.from, size);
  own.push_back({size, 0});
  std::string messages;
  std::uint64_t at = tail.from;
  for (const undo::Extent& next : own) {
    for (; at < next.offset; at += kMaxGapRead) {
      SSI_ASSIGN(
          std::string gap,
          undo::ReadAt(file, {at, std::min(kMaxGapRead, next.offset - at)},
                       tail.path));
      if (!tail.may_be_shared) {
        std::erase(gap, '\0');
      }
      if (!IsOnlyMessages(gap, tail.remembered_messages)) {
        return std::nullopt;
      }
      messages += gap;
    }
    at = next.end();
  }
  return messages;
}

// The user may have inherited it without the permission to open it.
Result<UniqueFd> OpenOutput(const std::string& path) {
  auto file = Open(path, O_WRONLY | O_APPEND | O_NONBLOCK);
  for (const int fd : {STDOUT_FILENO, STDERR_FILENO}) {
    if (!file && TargetOf(fmt::format("/proc/self/fd/{}", fd)) == path) {
      return Duplicate(fd);
    }
  }
  return file;
}

}  // namespace

Result<TailOutcome> TruncateOwnTail(const OutputTail& tail,
                                    checkpoint::RollbackBackup& aside,
                                    const std::function<void()>& on_truncated) {
  std::uint64_t copied = tail.from;
  std::string kept;
  if (const auto unread = StatFile(tail.path);
      unread && unread->size <= tail.from &&
      ::access(tail.path.c_str(), R_OK) != 0) {
    return TailOutcome::kNothingToRemove;
  }
  UniqueFd file;
  // The file may grow during the backup. NFS revalidates its size on open.
  for (;;) {
    file.Reset();
    SSI_ASSIGN(file, Open(tail.path, O_RDONLY | O_NONBLOCK));
    SSI_ASSIGN(const FileStat now, StatFile(file.get()));
    if (now.size <= tail.from) {
      return TailOutcome::kNothingToRemove;
    }
    if (now.size == copied) {
      break;
    }
    SSI_ASSIGN(const auto messages, MessagesIn(tail, file, now.size));
    if (!messages || now.size < copied) {
      return TailOutcome::kShared;
    }
    kept = tail.may_be_shared ? *messages : "";
    if (kept.size() == now.size - tail.from) {
      return TailOutcome::kNothingToRemove;
    }
    SSI_TRY(aside.CopyPart(tail.path, copied, now.size));
    copied = now.size;
  }
  SSI_ASSIGN(file, OpenOutput(tail.path));
  if (StatFile(file.get()).value_or(FileStat()).size != copied) {
    return TailOutcome::kShared;
  }
  if (::ftruncate(file.get(), static_cast<off_t>(tail.from)) != 0) {
    return FailErrno(errno, "truncate {}", tail.path);
  }
  on_truncated();
  ::lseek(file.get(), 0, SEEK_END);
  SSI_TRY(WriteAll(file.get(), kept.data(), kept.size()));
  SSI_TRY(checkpoint::SyncPath(tail.path));
  return TailOutcome::kTruncated;
}

}  // namespace ssi
