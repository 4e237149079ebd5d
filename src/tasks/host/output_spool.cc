#include "tasks/host/output_spool.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include "base/path_names.h"
#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"
#include "tasks/named_paths.h"

namespace ssi::tasks {

Status OutputSpool::Resume(std::uint64_t size) {
  if (size == 0) {
    return {};
  }
  RefreshPath(DirectoryOf(path_));
  SSI_ASSIGN(file_, Open(path_, O_RDWR));
  SSI_ASSIGN(const FileStat stat, StatFile(file_.get()));
  if (stat.size < size) {
    return Fail(ErrorCode::kInvalid,
                "{} has only {} of the {} bytes of its earlier output", path_,
                stat.size, size);
  }
  tail_at_ = size;
  return {};
}

Status OutputSpool::Spill() {
  if (tail_.empty()) {
    return {};
  }
  if (!file_.valid()) {
    // A node that was cut off may still write cached pages to the old file.
    RefreshPath(DirectoryOf(path_));
    ::unlink(path_.c_str());
    SSI_ASSIGN(file_, Open(path_, O_RDWR | O_CREAT | O_TRUNC, 0600));
  }
  SSI_TRY(undo::WriteAt(file_, tail_at_, tail_, path_));
  tail_at_ += tail_.size();
  tail_.clear();
  return {};
}

Status OutputSpool::Sync() {
  if (synced_ && file_.valid() && ::fdatasync(file_.get()) != 0) {
    synced_ = FailErrno(errno, "write {}", path_);
  }
  return synced_;
}

void OutputSpool::Discard(std::uint64_t offset) {
  begin_ = std::clamp(offset, begin_, size());
  if (begin_ > tail_at_) {
    tail_.erase(0, begin_ - tail_at_);
    tail_at_ = begin_;
  }
}

Result<std::string> OutputSpool::Read(std::uint64_t offset,
                                      std::size_t most) const {
  if (offset >= tail_at_) {
    return tail_.substr(offset - tail_at_, most);
  }
  SSI_ASSIGN(
      std::string data,
      undo::ReadAt(file_,
                   {offset, std::min<std::uint64_t>(most, tail_at_ - offset)},
                   path_));
  if (data.empty()) {
    return Fail(ErrorCode::kInvalid, "{} has been truncated", path_);
  }
  return data;
}

SpooledOutput OutputSpool::Describe() const {
  SpooledOutput output;
  output.set_begin(begin_);
  output.set_end(tail_at_);
  output.set_tail(tail_);
  return output;
}

}  // namespace ssi::tasks
