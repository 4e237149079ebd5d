#include "deputy/calls/own_file_calls.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include "fs/mapped/file_view.h"
#include "process/kernel.h"
#include "process/procfs/proc_files.h"
#include "supervisor/call_table.h"

namespace ssi {

using supervisor::FileUse;

namespace {

// /proc/PID/status has a few KiB, mostly for the memory nodes.
constexpr std::uint64_t kMaxTextSize = 64 << 10;

// Returns the result of a permitted one-byte probe at offset 0. For files that
// have no valid byte there, this is an error.
std::int64_t ExpectedProbeResult(OwnFile file) {
  switch (file) {
    case OwnFile::kMemory:
      return -EIO;
    case OwnFile::kClearRefs:
      return -EINVAL;
    default:
      return 1;
  }
}

}  // namespace

OwnFileName OwnFileCalls::Find(HostPid process, HostPid thread,
                               std::uint64_t fd) {
  constexpr std::uint64_t kMaxFds = 1 << 20;
  fd = static_cast<std::uint32_t>(fd);
  if (fd >= kMaxFds || (fd < plain_.size() && plain_[fd])) {
    return {};
  }
  const std::string path = FdTarget(thread, static_cast<int>(fd));
  if (path.empty()) {
    return {};
  }
  auto found = FindOwnFile(
      path.contains("/proc/") ? FileView(thread).PathInside(path) : path,
      process);
  if (found.file == OwnFile::kNone) {
    if (fd >= plain_.size()) {
      plain_.resize(fd + 1);
    }
    plain_[fd] = true;
  }
  return found;
}

std::size_t OwnFileCalls::Prepare(HostPid process, HostPid thread,
                                  const supervisor::LaidOutCall& call,
                                  AgentWindow& window,
                                  std::optional<OwnFileRequest>& asked) {
  asked.reset();
  const FileUse use = call.row->files;
  const bool seeks = use == FileUse::kSeeks;
  if (use != FileUse::kReads && use != FileUse::kWrites && !seeks) {
    return 1;
  }
  auto found = Find(process, thread, call.args[0]);
  if (found.file == OwnFile::kNone) {
    return 1;
  }
  auto calls = window.calls();
  std::uint64_t at = Raw(window.remote_data());
  if (seeks) {
    // The kernel caches the read position as a VMA (fs/seq_file.c), here one of
    // the stand-in. A read at another offset invalidates that, so the file
    // offset is used when the process continues reading at home.
    std::uint64_t elsewhere = call.args[1] == 1 ? 2 : 1;
    calls[1] = {SYS_pread64, {call.args[0], at, elsewhere, 0}, 0};
    return 2;
  }
  bool own_position = !call.row->Has(supervisor::kPositioned) ||
                      (call.row->Has(supervisor::kPositionMinusOne) &&
                       call.args[3] == ~std::uint64_t{0});
  auto position = static_cast<std::int64_t>(own_position ? 0 : call.args[3]);
  // Let the home kernel report a bad buffer or offset.
  if (call.buffer_count == 0 || call.buffers[0].length == 0 || position < 0) {
    return 1;
  }
  asked = OwnFileRequest{found.file, own_position, 0, found.thread, position};
  std::uint64_t size = NeedsHomeText(found.file) ? kMaxTextSize : 1;
  if (found.file == OwnFile::kPagemap) {
    size = sizeof(std::uint64_t);  // the minimum read size
  }
  std::uint64_t same = use == FileUse::kReads ? SYS_pread64 : SYS_pwrite64;
  calls[0] = {SYS_lseek, {call.args[0], 0, SEEK_CUR}, 0};
  calls[1] = {same, {call.args[0], at, size, 0}, kRestartNoIntr};
  return 2;
}

bool OwnFileCalls::Allowed(AgentWindow& window, OwnFileRequest& asked,
                           std::int64_t& result) {
  result = window.calls()[1].result;
  if (IsRestart(window.calls()[0].result) || IsRestart(result)) {
    result = kRestartNoIntr;
    return false;
  }
  if (asked.moves != 0) {
    asked.position = window.calls()[0].result;
  }
  // A result of 0 means that the file was opened before an execve(2) and refers
  // to the old address space.
  return result > 0 || result == ExpectedProbeResult(asked.file);
}

std::size_t OwnFileCalls::TextSize(const AgentWindow& window,
                                   const OwnFileRequest& asked) {
  std::int64_t size = window.calls()[1].result;
  return NeedsHomeText(asked.file) && size > 0 &&
                 size <= static_cast<std::int64_t>(kMaxTextSize)
             ? static_cast<std::size_t>(size)
             : 0;
}

void OwnFileCalls::Learn(const supervisor::LaidOutCall& call,
                         std::int64_t result) {
  const FileUse use = supervisor::FileCallOf(call.row->nr, call.args).use;
  const bool makes =
      call.row->Has(supervisor::kCreatesFd) || use == FileUse::kCopies;
  if (use == FileUse::kReceives) {
    Forget();  // may have received any fd
  } else if (makes && result >= 0 &&
             static_cast<std::uint64_t>(result) < plain_.size()) {
    plain_[static_cast<std::size_t>(result)] = false;
  }
}

}  // namespace ssi
