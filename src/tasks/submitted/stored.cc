#include "tasks/submitted/stored.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/files.h"
#include "base/paths.h"
#include "base/unique_fd.h"
#include "tasks/batch/journal/journal_file.h"

namespace ssi::queue {

namespace {

constexpr std::string_view kQueueFormat = "ssi queue 1 ";

std::string HeaderFor(std::string_view bytes) {
  return fmt::format("{}{:016x}\n", kQueueFormat, batch::HashOfText(bytes));
}

}  // namespace

Status WriteStored(const std::string& path,
                   const google::protobuf::MessageLite& message) {
  const std::string bytes = message.SerializeAsString();
  return WriteFileAtomically(path, HeaderFor(bytes) + bytes, 0600);
}

Status ReadStored(const std::string& path,
                  google::protobuf::MessageLite& message) {
  SSI_ASSIGN(const std::string text, ReadFile(path));
  SSI_TRY(CheckTrusted(path));
  if (text.starts_with("ssi queue ") && !text.starts_with(kQueueFormat)) {
    return Fail(ErrorCode::kUnsupported, "a later release of ssi wrote {}",
                path);
  }
  const std::string bytes = text.substr(text.find('\n') + 1);
  return text.starts_with(HeaderFor(bytes)) && message.ParseFromString(bytes)
             ? Status()
             : Fail(ErrorCode::kInvalid, "{} is damaged", path);
}

Status SyncEntries(const std::string& directory) {
  SSI_ASSIGN(const UniqueFd fd, Open(directory, O_RDONLY | O_DIRECTORY));
  return ::fsync(fd.get()) == 0 || errno == EINVAL
             ? Status()
             : FailErrno(errno, "sync {}", directory);
}

}  // namespace ssi::queue
