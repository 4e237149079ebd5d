#include "relay/restarted_streams.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "base/unique_fd.h"
#include "checkpoint/files/roll_back.h"
#include "checkpoint/streams/saved_streams.h"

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

// Whether the user has said nothing of this stream.
bool IsUnsaid(int stream) {
  struct stat its {};
  struct stat null {};
  return ::isatty(stream) == 1 ||
         (::fstat(stream, &its) == 0 && ::stat("/dev/null", &null) == 0 &&
          S_ISCHR(its.st_mode) && its.st_rdev == null.st_rdev);
}

bool GoesOnIn(const Stream& stream) {
  return IsSameFile(stream.fd(), stream.path()) || IsUnsaid(stream.fd());
}

// Also one that is to be made, with its folders.
bool CanBeWritten(std::filesystem::path path) {
  std::error_code unused;
  if (std::filesystem::exists(path, unused)) {
    return ::access(path.c_str(), W_OK) == 0;
  }
  while (path.has_relative_path() && !std::filesystem::exists(path, unused)) {
    path = path.parent_path();
  }
  return std::filesystem::is_directory(path, unused) &&
         ::access(path.c_str(), W_OK | X_OK) == 0;
}

const Stream* StreamOf(const Manifest& manifest, int fd) {
  for (const auto& stream : manifest.streams()) {
    if (stream.fd() == fd) {
      return &stream;
    }
  }
  return nullptr;
}

Result<UniqueFd> OpenAgain(const Stream& stream) {
  if (stream.fd() == STDIN_FILENO) {
    return Open(stream.path(), static_cast<int>(stream.flags()) & O_ACCMODE);
  }
  std::error_code unused;  // to open it fails then
  std::filesystem::create_directories(
      std::filesystem::path(stream.path()).parent_path(), unused);
  // Older checkpoints know no flags.
  const int flags =
      stream.flags() != 0 ? static_cast<int>(stream.flags()) : O_WRONLY;
  return Open(stream.path(), flags | O_CREAT, 0666);
}

// Standard error is the other output once more: 2>&1.
bool IsOutputToo(const Manifest& manifest, const Stream& stream) {
  const Stream* output = StreamOf(manifest, STDOUT_FILENO);
  return stream.fd() == STDERR_FILENO && output != nullptr &&
         output->key() == stream.key() && !stream.open_twice() &&
         IsSameFile(STDOUT_FILENO, stream.path());
}

// The user has said nothing, and the job's file is out of reach.
Status GoOnWithout(const Manifest& manifest, const Stream& stream,
                   const Error& why, const TellUser& say) {
  if (stream.fd() != STDIN_FILENO) {
    say(
        fmt::format("the job's {} was {}, which cannot be opened ({}): the "
                    "rest goes where that of ssirun does",
                    stream.fd() == STDOUT_FILENO ? "output" : "standard error",
                    stream.path(), why.message));
    return {};
  }
  const bool was_read = stream.has_size() && stream.length() >= stream.size();
  return was_read || manifest.input_ended()
             ? Status()
             : Fail(why.code,
                    "the job has not read all of its input, {}, which cannot "
                    "be opened ({}): name it, as in `ssirun --restart DIR "
                    "<FILE`",
                    stream.path(), why.message);
}

// Whether the file ends again where it did. The front may have the same
// descriptor, and go on there, too.
Result<bool> GoToPlace(const Stream& stream, bool is_others) {
  struct stat info {};
  if (::fstat(stream.fd(), &info) != 0) {
    return FailErrno(errno, "{}", stream.path());
  }
  // A shell may have emptied it: "> FILE".
  const off_t there = info.st_size;
  const auto length = static_cast<off_t>(stream.length());
  const auto size =
      stream.has_size() ? static_cast<off_t>(stream.size()) : length;
  const bool cuts = stream.fd() != STDIN_FILENO && !is_others;
  const off_t at = is_others && stream.fd() != STDIN_FILENO ? there
                   : length > size                          ? length
                                   : std::min(length, there);
  if ((cuts && ::ftruncate(stream.fd(), std::min(size, there)) != 0) ||
      ::lseek(stream.fd(), at, SEEK_SET) < 0) {
    return FailErrno(errno, "go on in {}", stream.path());
  }
  return cuts;
}

// As above; also where the rest goes elsewhere.
Result<bool> GoOnIn(const Manifest& manifest, const Stream& stream,
                    const checkpoint::OtherWriters& others,
                    const TellUser& say) {
  if (stream.path().empty()) {
    const bool is_missed = stream.fd() == STDIN_FILENO &&
                           checkpoint::IsFile(stream) &&
                           !manifest.input_ended() && IsUnsaid(STDIN_FILENO);
    return is_missed
               ? Fail(ErrorCode::kInvalid,
                      "the job's input was deleted before it had read all of "
                      "it: name a copy, as in `ssirun --restart DIR <FILE`")
               : Result<bool>(false);
  }
  if (!IsSameFile(stream.fd(), stream.path())) {
    if (!IsUnsaid(stream.fd())) {
      return false;
    }
    auto file = IsOutputToo(manifest, stream) ? Duplicate(STDOUT_FILENO)
                                              : OpenAgain(stream);
    if (!file) {
      SSI_TRY(GoOnWithout(manifest, stream, file.error(), say));
      return false;
    }
    ::dup2(file->get(), stream.fd());
  }
  const bool is_others = others.HaveBesidesCallers(stream.path());
  if (is_others && stream.fd() != STDIN_FILENO) {
    say(fmt::format("{} stays as it is, for others write to it, too",
                    stream.path()));
  }
  return GoToPlace(stream, is_others);
}

}  // namespace

checkpoint::Streams::Some FilesAmong(const Manifest& manifest) {
  checkpoint::Streams::Some files{};
  for (std::size_t fd = 0; fd < files.size(); ++fd) {
    const Stream* stream = StreamOf(manifest, static_cast<int>(fd));
    files.at(fd) = stream != nullptr && checkpoint::IsFile(*stream);
  }
  return files;
}

OutputNow JudgeOutput(const Manifest& manifest, const Difference& difference,
                      const checkpoint::OtherWriters& others) {
  const Stream* its = nullptr;
  bool goes_on = false;
  for (int fd : {STDOUT_FILENO, STDERR_FILENO}) {
    const Stream* stream = StreamOf(manifest, fd);
    if (stream != nullptr && stream->path() == difference.path) {
      its = stream;
      goes_on = goes_on || GoesOnIn(*stream);
    }
  }
  if (its == nullptr) {
    // What this ssirun writes to is the user's word.
    return IsSameFile(STDOUT_FILENO, difference.path) ||
                   IsSameFile(STDERR_FILENO, difference.path)
               ? OutputNow::kSettled
               : OutputNow::kNone;
  }
  if (!goes_on || !CanBeWritten(difference.path) ||
      others.HaveBesidesCallers(difference.path) ||
      checkpoint::BeginsAsSaved(manifest, difference.path)) {
    return OutputNow::kSettled;
  }
  const bool has_grown = difference.kind == Difference::Kind::kChanged &&
                         difference.size_now >= its->length();
  const bool is_empty = difference.size_now == 0;
  if (difference.can_be_undone && (has_grown || is_empty)) {
    return OutputNow::kPutBack;
  }
  return has_grown ? OutputNow::kSettled : OutputNow::kNone;
}

Result<checkpoint::Streams::Some> GoOnInFiles(
    const Manifest& manifest, const checkpoint::OtherWriters& others,
    const TellUser& say) {
  checkpoint::Streams::Some cut{};
  for (const auto& stream : manifest.streams()) {
    if (stream.fd() >= 0 && stream.fd() <= STDERR_FILENO) {
      SSI_ASSIGN(cut.at(static_cast<std::size_t>(stream.fd())),
                 GoOnIn(manifest, stream, others, say));
    }
  }
  return cut;
}

bool NeedsSavedInput(const Manifest& manifest) {
  const Stream* input = StreamOf(manifest, STDIN_FILENO);
  return input == nullptr || input->path().empty() ||
         (manifest.input_ended() && IsUnsaid(STDIN_FILENO));
}

}  // namespace ssi
