#include "checkpoint/restart/restarted_streams.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/unique_fd.h"
#include "checkpoint/files/compare_files.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/saved_outputs.h"
#include "checkpoint/restart/file_plan.h"
#include "checkpoint/streams/saved_streams.h"
#include "fs/shared/file_stat.h"

namespace ssi {

namespace {

using checkpoint::Difference;
using checkpoint::Manifest;
using checkpoint::Stream;

bool IsSameFile(int fd, const std::string& path) {
  struct stat its {};
  struct stat other {};
  return ::fstat(fd, &its) == 0 && ::stat(path.c_str(), &other) == 0 &&
         its.st_dev == other.st_dev && its.st_ino == other.st_ino;
}

bool ResumesInFile(const Stream& stream) {
  return IsSameFile(stream.fd(), stream.path()) || IsUnredirected(stream.fd());
}

Result<UniqueFd> OpenAgain(const Stream& stream) {
  if (stream.fd() == STDIN_FILENO) {
    return Open(stream.path(), static_cast<int>(stream.flags()) & O_ACCMODE);
  }
  std::error_code unused;  // the open below reports failures
  std::filesystem::create_directories(
      std::filesystem::path(stream.path()).parent_path(), unused);
  // Older checkpoints have no flags.
  const int flags =
      stream.flags() != 0 ? static_cast<int>(stream.flags()) : O_WRONLY;
  return Open(stream.path(), flags | O_CREAT,
              0600);  // it may have been private
}

// Whether `stream` is stderr and a duplicate of stdout (2>&1).
bool IsOutputToo(const Manifest& manifest, const Stream& stream) {
  const Stream* output = StreamOf(manifest, STDOUT_FILENO);
  return stream.fd() == STDERR_FILENO && output != nullptr &&
         output->key() == stream.key() && !stream.open_twice() &&
         IsSameFile(STDOUT_FILENO, stream.path());
}

// Handles a file that cannot be opened and that the user has not replaced.
Status ResumeWithoutFile(const Manifest& manifest, const Stream& stream,
                         const Error& why, const NoticePrinter& say) {
  if (stream.fd() != STDIN_FILENO) {
    say(
        fmt::format("the job's {} was {}, which cannot be opened ({}): using "
                    "ssirun's instead",
                    stream.fd() == STDOUT_FILENO ? "output" : "standard error",
                    stream.path(), why.message));
    return {};
  }
  const bool was_read = stream.has_size() && stream.length() >= stream.size();
  return was_read || manifest.input_ended()
             ? Status()
             : Fail(
                   why.code,
                   "the job has not read all of its input, {}, which cannot be "
                   "opened ({}): supply it, as in `ssirun --restart DIR <FILE`",
                   stream.path(), why.message);
}

// Seeks to the job's offset and returns whether the file was truncated. The
// front end may share the open file, and then continues there too.
Result<bool> SeekToSavedOffset(const Stream& stream) {
  struct stat info {};
  if (::fstat(stream.fd(), &info) != 0) {
    return FailErrno(errno, "{}", stream.path());
  }
  // A shell may have emptied it: "> FILE".
  const off_t there = info.st_size;
  const auto length = static_cast<off_t>(stream.length());
  const auto size = static_cast<off_t>(SavedSizeOf(stream));
  const bool cuts = stream.fd() != STDIN_FILENO;
  const off_t at = length > size ? length : std::min(length, there);
  if ((cuts && ::ftruncate(stream.fd(), std::min(size, there)) != 0) ||
      ::lseek(stream.fd(), at, SEEK_SET) < 0) {
    return FailErrno(errno, "seek in {}", stream.path());
  }
  return cuts;
}

// Like SeekToSavedOffset, but also handles reopening and redirection elsewhere.
Result<bool> ResumeStreamFile(const Manifest& manifest, const Stream& stream,
                              const std::set<std::string>& at_end,
                              const NoticePrinter& say) {
  if (stream.path().empty()) {
    const bool is_missed =
        stream.fd() == STDIN_FILENO && checkpoint::IsFile(stream) &&
        !manifest.input_ended() && IsUnredirected(STDIN_FILENO);
    return is_missed
               ? Fail(ErrorCode::kInvalid,
                      "the job's input was deleted before it had read all of "
                      "it: supply a copy, as in `ssirun --restart DIR <FILE`")
               : Result<bool>(false);
  }
  if (!IsSameFile(stream.fd(), stream.path())) {
    if (!IsUnredirected(stream.fd())) {
      const bool is_copy =
          stream.fd() == STDIN_FILENO &&
          checkpoint::Streams::IsFile(STDIN_FILENO) &&
          StatFile(STDIN_FILENO).value_or(FileStat()).size == stream.size();
      return is_copy ? SeekToSavedOffset(stream) : false;
    }
    const std::string directory =
        std::filesystem::path(stream.path()).parent_path();
    const bool had_directory = StatFile(directory).has_value();
    auto file = IsOutputToo(manifest, stream) ? Duplicate(STDOUT_FILENO)
                                              : OpenAgain(stream);
    if (!file) {
      SSI_TRY(ResumeWithoutFile(manifest, stream, file.error(), say));
      return false;
    }
    if (!had_directory) {
      say(RecreatedNotice(directory));
    }
    ::dup2(file->get(), stream.fd());
  }
  if (stream.fd() == STDIN_FILENO || !at_end.contains(stream.path())) {
    return SeekToSavedOffset(stream);
  }
  if (::lseek(stream.fd(), 0, SEEK_END) < 0) {
    return FailErrno(errno, "seek in {}", stream.path());
  }
  return false;
}

}  // namespace

bool IsUnredirected(int stream) {
  struct stat its {};
  struct stat null {};
  return ::isatty(stream) == 1 ||
         (::fstat(stream, &its) == 0 && ::stat("/dev/null", &null) == 0 &&
          S_ISCHR(its.st_mode) && its.st_rdev == null.st_rdev);
}

std::vector<Stream> ResumedOutputs(const Manifest& manifest) {
  std::vector<Stream> outputs;
  for (const Stream& stream : manifest.streams()) {
    const bool is_resumed = IsSameFile(stream.fd(), stream.path()) ||
                            (IsUnredirected(stream.fd()) &&
                             checkpoint::CanBeWritten(stream.path()));
    if (stream.fd() != STDIN_FILENO && !stream.path().empty() && is_resumed &&
        !std::ranges::contains(outputs, stream.path(), &Stream::path)) {
      outputs.push_back(stream);
    }
  }
  return outputs;
}

const Stream* StreamOf(const Manifest& manifest, int fd) {
  for (const auto& stream : manifest.streams()) {
    if (stream.fd() == fd) {
      return &stream;
    }
  }
  return nullptr;
}

checkpoint::Streams::FdFlags FilesAmong(const Manifest& manifest) {
  checkpoint::Streams::FdFlags files{};
  for (std::size_t fd = 0; fd < files.size(); ++fd) {
    const Stream* stream = StreamOf(manifest, static_cast<int>(fd));
    files.at(fd) = stream != nullptr && checkpoint::IsFile(*stream);
  }
  return files;
}

OutputAction ChooseOutputAction(const Manifest& manifest,
                                const Difference& difference,
                                const checkpoint::OtherWriters& others) {
  const Stream* its = nullptr;
  bool goes_on = false;
  for (int fd : {STDOUT_FILENO, STDERR_FILENO}) {
    const Stream* stream = StreamOf(manifest, fd);
    if (stream != nullptr && stream->path() == difference.path) {
      its = stream;
      goes_on = goes_on || ResumesInFile(*stream);
    }
  }
  if (its == nullptr) {
    // The user has explicitly chosen the output files of this ssirun.
    return IsSameFile(STDOUT_FILENO, difference.path) ||
                   IsSameFile(STDERR_FILENO, difference.path)
               ? OutputAction::kSettled
               : OutputAction::kNone;
  }
  if (!goes_on || !checkpoint::CanBeWritten(difference.path) ||
      others.NonAncestorsWriteTo(difference.path) ||
      checkpoint::BeginsAsSaved(manifest, difference.path)) {
    return OutputAction::kSettled;
  }
  const bool has_grown = difference.kind == Difference::Kind::kChanged &&
                         difference.size_now >= its->length();
  const bool is_empty = difference.size_now == 0;
  if (difference.can_be_undone && (has_grown || is_empty)) {
    return OutputAction::kPutBack;
  }
  // PlanOutputs deals with a shortened file that the user has named again.
  return has_grown || IsSameFile(its->fd(), difference.path)
             ? OutputAction::kSettled
             : OutputAction::kNone;
}

Result<checkpoint::Streams::FdFlags> ResumeStreamFiles(
    const Manifest& manifest, int first_fd, const std::set<std::string>& at_end,
    const NoticePrinter& say) {
  checkpoint::Streams::FdFlags cut{};
  for (const auto& stream : manifest.streams()) {
    if (stream.fd() >= first_fd && stream.fd() <= STDERR_FILENO) {
      SSI_ASSIGN(cut.at(static_cast<std::size_t>(stream.fd())),
                 ResumeStreamFile(manifest, stream, at_end, say));
    }
  }
  return cut;
}

bool NeedsSavedInput(const Manifest& manifest) {
  const Stream* input = StreamOf(manifest, STDIN_FILENO);
  return input == nullptr || input->path().empty() ||
         (manifest.input_ended() && IsUnredirected(STDIN_FILENO));
}

}  // namespace ssi
