#include "checkpoint/objects/pipes.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <utility>

#include "checkpoint/objects/replace_description.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/fd_info.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// The job's open file descriptions of one pipe.
struct PipeEnds {
  JobFds readers;
  JobFds writers;
  bool writes_packets = false;  // O_DIRECT
};

bool IsPipe(const OpenFile& file) {
  return S_ISFIFO(file.mode);
}

bool PipeHasData(const UniqueFd& pipe) {
  int size = 0;
  return ::ioctl(pipe.get(), FIONREAD, &size) == 0 && size > 0;
}

// An empty pipe gives no POLLHUP before its first writer, so tee(2) looks for
// the end of file instead. It consumes nothing.
Result<bool> PipeHasWriter(const UniqueFd& reader) {
  SSI_ASSIGN(const Pipe sink, MakePipe());
  return ::tee(reader.get(), sink.in.get(), 1, SPLICE_F_NONBLOCK) != 0 &&
         !HasPollEvent(reader, POLLHUP);
}

Status CheckPipeWithoutReader(const JobFd& writer) {
  SSI_ASSIGN(const UniqueFd pipe, DuplicateJobFd(writer.Location()));
  if (!HasPollEvent(pipe, POLLERR)) {
    return RefuseSharedPipe(writer.file.name);
  }
  // CRIU saves the data only through a reader.
  if (PipeHasData(pipe)) {
    return RefuseProcess(
        writer.pid,
        fmt::format(
            "has unread data in the named pipe {}, which cannot be saved "
            "until a reader opens it",
            writer.file.name));
  }
  return {};
}

Status SaveNamedPipe(const PipeEnds& ends, KernelObjects& objects) {
  if (ends.readers.empty()) {
    return CheckPipeWithoutReader(ends.writers.front());
  }
  NamedPipe& saved = *objects.add_named_pipes();
  saved.set_path(ends.readers.front().file.name);
  saved.set_has_writer(!ends.writers.empty());
  if (saved.has_writer()) {
    return {};
  }
  for (const JobFd& reader : ends.readers) {
    SSI_ASSIGN(const UniqueFd pipe, DuplicateJobFd(reader.Location()));
    SSI_ASSIGN(const bool has_writer, PipeHasWriter(pipe));
    if (has_writer) {
      return RefuseSharedPipe(reader.file.name);
    }
    if (!HasPollEvent(pipe, POLLHUP)) {
      *saved.add_early_readers() = reader.Location();
    }
  }
  return {};
}

Status SavePipe(const PipeEnds& ends, KernelObjects& objects) {
  const JobFd& any =
      (ends.readers.empty() ? ends.writers : ends.readers).front();
  if (ends.writes_packets) {
    SSI_ASSIGN(const UniqueFd pipe, DuplicateJobFd(any.Location()));
    if (PipeHasData(pipe)) {
      return RefuseProcess(
          any.pid,
          "has unread packets in a pipe (O_DIRECT), which cannot be saved");
    }
  }
  return any.file.name.starts_with('/') ? SaveNamedPipe(ends, objects)
                                        : Status();
}

}  // namespace

std::unexpected<Error> RefuseSharedPipe(const std::string& path) {
  return Fail(ErrorCode::kUnsupported,
              "the job shares the named pipe {} with a process outside of it: "
              "start both under the same ssirun, or use a standard stream",
              path);
}

Status SavePipes(const JobFds& fds, KernelObjects& objects) {
  std::map<std::pair<dev_t, std::uint64_t>, PipeEnds> pipes;
  for (const JobFd& fd : DistinctFds(fds, IsPipe)) {
    const FdInfo info = FdInfo::Read(fd.pid, fd.file.fd);
    const std::pair key(fd.file.file_system, fd.file.inode);
    if (info.IsReadable()) {
      pipes[key].readers.push_back(fd);
    }
    if (info.IsWritable()) {
      pipes[key].writers.push_back(fd);
      pipes[key].writes_packets |= (info.flags & O_DIRECT) != 0;
    }
  }
  for (const auto& [key, ends] : pipes) {
    SSI_TRY(SavePipe(ends, objects));
  }
  return {};
}

Status CheckNamedPipesAreUnused(const KernelObjects& objects) {
  for (const NamedPipe& saved : objects.named_pipes()) {
    if (const auto now = StatFile(saved.path()); !now || !S_ISFIFO(now->mode)) {
      continue;  // CRIU makes a deleted pipe anew
    }
    SSI_ASSIGN(const UniqueFd pipe, Open(saved.path(), O_RDONLY | O_NONBLOCK));
    SSI_ASSIGN(const bool has_writer, PipeHasWriter(pipe));
    // If the job has a writer, this one may be its stopped original.
    const bool was_finished =
        !saved.has_writer() && saved.early_readers().empty();
    if (PipeHasData(pipe) || (has_writer && was_finished)) {
      return Fail(
          ErrorCode::kDenied,
          "the named pipe {} is in use on this machine, and the job would "
          "read data twice: try again when nothing is being written to it",
          saved.path());
    }
  }
  return {};
}

// CRIU briefly opens each pipe for writing, after which its readers get
// POLLHUP.
Status RestoreNamedPipes(const JobFds& fds, const KernelObjects& objects) {
  for (const NamedPipe& saved : objects.named_pipes()) {
    for (const FdLocation& reader : saved.early_readers()) {
      SSI_ASSIGN(const UniqueFd pipe,
                 Open(FdPath(HostPid{reader.pid()}, reader.fd()),
                      O_RDONLY | O_NONBLOCK));
      SSI_TRY(ReplaceDescription(fds, reader, pipe));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
