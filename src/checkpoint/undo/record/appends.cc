#include "checkpoint/undo/record/appends.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/fault.h"
#include "checkpoint/files/client_caches.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/file_io.h"
#include "fs/shared/file_stat.h"
#include "process/descriptors/copy_fd.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/threads.h"

namespace ssi::undo {

namespace {

// `read` takes offsets from the start of `extent`.
template <typename Read>
SampledExtent TakeSamples(const Extent& extent, const Read& read) {
  const std::uint64_t size =
      std::min(extent.length, SampledExtent::kSampleSize);
  const auto head = SampledExtent::Sample::Of(read({0, size}));
  return {extent, head,
          size == extent.length
              ? head
              : SampledExtent::Sample::Of(read({extent.length - size, size}))};
}

void WriteRun(SegmentWriter& log, TrackedFile& file, bool is_held = false) {
  Record record = MakeRecord(Record::APPEND, file.id);
  record.set_data(&file.run, sizeof file.run);
  record.set_flags(is_held ? 1 : 0);
  file.run_at = log.Update(is_held ? 0 : file.run_at, record);
}

void ChooseDurability(SegmentWriter& log, TrackedFile& file) {
  // Over a network, the job's open and close cost more than a sync.
  const bool is_cheap =
      std::exchange(file.is_reopened, false) && file.info.is_on_network();
  // Unrecorded lines in a shared log would refuse a restart. In a stream, which
  // also gets ssirun's messages, they cost only a warning.
  constexpr std::chrono::seconds kRecently{5};
  const bool is_shared =
      file.last_foreign_change &&
      (!file.is_stream ||
       MonotonicCoarse() - *file.last_foreign_change < kRecently);
  // A file that gets few appends takes no part in the bursts of others.
  const bool is_slow = ++file.appends <= SyncBudget::kBurst;
  if (is_shared || is_cheap || is_slow) {
    log.Require();
  } else {
    log.RequireUnlessBurst(file.id);
  }
}

// Updates the offset in `next`.
void BeginAppend(SegmentWriter& log, const AccessedFile& accessed,
                 SampledExtent& next) {
  TrackedFile& file = *accessed.file;
  ChooseDurability(log, file);
  // A kill is most likely during the sync. Another program's line must then not
  // be taken for this write, even if it is equal.
  if (log.is_sync_required()) {
    file.run = {{}, next};
    WriteRun(log, file, /*is_held=*/true);
    log.Write();
    next.extent.offset =
        ReadCachedInfo(accessed.access).value_or(accessed.info).size();
  }
  if (log.IsSynced(file.run_at)) {
    file.run = {};
  }
  file.run.next = next;
  WriteRun(log, file);
  log.Write();
  fault::Hit("append_step");
}

void EndAppend(SegmentWriter& log, TrackedFile& file,
               const SampledExtent& written) {
  fault::Hit("append_step");
  SampledExtent& done = file.run.done;
  file.run.next = {};
  if (done.extent.length > 0 && done.extent.end() == written.extent.offset) {
    done.extent.length += written.extent.length;
    done.tail = written.extent.length > 0 ? written.tail : done.tail;
  } else {
    file.run_at = done.extent.length > 0 ? 0 : file.run_at;
    done = written;
  }
  WriteRun(log, file);
  if (file.version) {
    file.version->set_size(file.version->size() + written.extent.length);
  }
}

// Finds a write that other programs' appends surround. The file offset tells,
// unless they share it.
std::optional<std::uint64_t> Locate(const SampledExtent& write,
                                    const std::string& access,
                                    std::uint64_t position) {
  constexpr std::uint64_t kMaxSearch = 1 << 20;
  const std::string head = write.head.text();
  const std::uint64_t start = position - write.extent.length;
  if (position >= write.extent.end() &&
      ReadPart(access, {start, head.size()}) == head) {
    return start;
  }
  const std::string data = ReadPart(access, {write.extent.offset, kMaxSearch});
  const auto at = data.find(head);
  return at == std::string::npos ? std::nullopt
                                 : std::optional(write.extent.offset + at);
}

void AfterAppend(SegmentWriter& log, const AccessedFile& accessed,
                 FdOfThread fd, SampledExtent write,
                 Handling::CallResult result) {
  // The thread may be gone, or may have closed the fd. Without a result it is
  // not stopped, and can do so at any moment.
  const UniqueFd pinned =
      result ? UniqueFd() : Open(accessed.access, O_PATH).value_or(UniqueFd());
  const std::string by_fd =
      result ? accessed.access : fmt::format("/proc/self/fd/{}", pinned.get());
  auto now = ReadCachedInfo(by_fd);
  const bool is_open = now && IsSameInode(*now, accessed.info);
  const std::string& access = is_open ? by_fd : accessed.file->path;
  const std::uint64_t size =
      (is_open ? now : ReadInfo(access)).value_or(accessed.info).size();
  const std::uint64_t intended = write.extent.length;
  write.extent.length =
      result ? static_cast<std::uint64_t>(std::max<std::int64_t>(*result, 0))
             : std::min(intended, size - std::min(size, write.extent.offset));
  write.head = SampledExtent::Sample::Of(
      write.head.text().substr(0, write.extent.length));
  if (write.extent.length > 0 && (!result || size != write.extent.end())) {
    const auto start = Locate(
        write, access,
        static_cast<std::uint64_t>(FdInfo::Read(fd.thread, fd.fd).position));
    write.extent = start ? Extent{*start, write.extent.length}
                         : Extent{write.extent.offset, 0};
  }
  if (write.extent.length != intended || write.head.size == 0) {
    write = TakeSamples(write.extent, [&](const Extent& part) {
      return ReadPart(access, {write.extent.offset + part.offset, part.length});
    });
  }
  EndAppend(log, *accessed.file, write);
}

// Appends what remains of a write whose other lines are repeats. Returns where
// it ends.
Result<std::uint64_t> AppendForJob(SegmentWriter& log,
                                   const AccessedFile& accessed,
                                   const std::string& data) {
  SSI_ASSIGN(const UniqueFd file, Open(accessed.access, O_WRONLY | O_APPEND));
  SampledExtent write = TakeSamples(
      {accessed.info.size(), data.size()}, [&data](const Extent& part) {
        return data.substr(part.offset, part.length);
      });
  BeginAppend(log, accessed, write);
  const Status written = WriteAll(file.get(), data.data(), data.size());
  AfterAppend(log, accessed, {HostPid{::getpid()}, file.get()}, write,
              std::nullopt);
  SSI_TRY(written ? checkpoint::FlushFile(file.get()) : written);
  return static_cast<std::uint64_t>(::lseek(file.get(), 0, SEEK_CUR));
}

// Leaves the job's fd as if the skipped write had put its data before `end`.
Status CompleteSkippedAppend(const FileChange& write, std::uint64_t end) {
  SSI_ASSIGN(const UniqueFd file, CopyFdOfCaller(write.thread, write.file.fd));
  // The relay may have written it through another NFS client.
  if (StatFile(file.get()).value_or(FileStat()).size < end) {
    checkpoint::RevalidateFile(file.get());
  }
  if (write.offset) {
    return {};
  }
  // Without O_APPEND, the next write would overwrite the lines that follow.
  if ((::fcntl(file.get(), F_GETFL) & O_APPEND) != 0) {
    ::lseek(file.get(), static_cast<off_t>(end), SEEK_SET);
  } else {
    ::lseek(file.get(), 0, SEEK_END);
  }
  return {};
}

}  // namespace

Handling BeforeAppend(Recording& recording, const AccessedFile& accessed,
                      const FileChange& write) {
  TrackedFile& file = *accessed.file;
  // From now on only the size counts, which needs no call to a file server.
  const auto reduce_version = [&file] {
    if (file.version) {
      file.version->clear_modified_at();
      file.version->clear_digest();
    }
  };
  reduce_version();
  recording.files.CheckVersion(file, accessed.access, accessed.info);
  reduce_version();
  recording.contents.AddChecksums(file.old, accessed.access);
  recording.files.MarkActive(accessed.file);
  if (recording.displaced.AwaitsLines(file.path)) {
    recording.displaced.OnAppend(file.path,
                                 ReadWritten(write, {0, write.length}));
  }
  recording.effects.OnWrite(accessed.file);
  if (!file.is_stream) {
    recording.effects.OnFinished(file.path);
  }
  if (const auto kept = recording.repeats.Filter(file, write)) {
    const auto end = kept->rest.empty()
                         ? Result<std::uint64_t>(kept->end)
                         : AppendForJob(recording.log, accessed, kept->rest);
    if (!end) {
      return {{Handling::Action::kSkip, -std::max(end.error().sys_errno, EIO)}};
    }
    (void)CompleteSkippedAppend(write, *end);
    return {{Handling::Action::kSkip, static_cast<std::int64_t>(write.length)}};
  }
  SampledExtent next = TakeSamples(
      {accessed.info.size(), write.length},
      [&write](const Extent& part) { return ReadWritten(write, part); });
  BeginAppend(recording.log, accessed, next);
  ++file.calls_running;
  file.last_call = MonotonicCoarse();
  return Handling::Follow([&recording, accessed, next,
                           fd = FdOfThread{write.thread, write.file.fd}](
                              Handling::CallResult result) {
    --accessed.file->calls_running;
    AfterAppend(recording.log, accessed, fd, next, result);
    return WatchedFds();
  });
}

}  // namespace ssi::undo
