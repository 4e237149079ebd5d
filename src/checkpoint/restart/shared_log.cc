#include "checkpoint/restart/shared_log.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>

#include "checkpoint/files/other_writers.h"
#include "checkpoint/files/saved_outputs.h"
#include "checkpoint/streams/streams.h"
#include "fs/shared/file_stat.h"

namespace ssi {

void NoteSharedLogs(const checkpoint::Manifest& last,
                    checkpoint::Settings& settings) {
  for (const int fd : {STDOUT_FILENO, STDERR_FILENO}) {
    const std::string path = TargetOf(fmt::format("/proc/self/fd/{}", fd));
    if (!checkpoint::Streams::IsFile(fd) ||
        std::ranges::contains(settings.shared_logs(), path)) {
      continue;
    }
    // At a restart, >> is merely the way to name the job's own file again.
    const bool is_named_again =
        std::ranges::contains(last.streams(), path, &checkpoint::Stream::path);
    const bool appends = (::fcntl(fd, F_GETFL) & O_APPEND) != 0;
    if ((appends && !is_named_again) || checkpoint::IsOpenInScript(path)) {
      settings.add_shared_logs(path);
    }
  }
}

Result<std::string> ReadTail(const checkpoint::Stream& stream) {
  constexpr std::uint64_t kMaxTailBytes = std::uint64_t{64} << 20;
  const std::uint64_t from = SavedSizeOf(stream);
  SSI_ASSIGN(const UniqueFd file, Open(stream.path(), O_RDONLY | O_NONBLOCK));
  SSI_ASSIGN(const FileStat look, StatFile(file.get()));
  std::string tail(std::min(kMaxTailBytes, std::max(look.size, from) - from),
                   '\0');
  ::lseek(file.get(), static_cast<off_t>(from), SEEK_SET);
  SSI_TRY(ReadAll(file.get(), tail.data(), tail.size()));
  return tail;
}

std::size_t RepeatedLines::operator()(std::string_view output) {
  std::size_t skipped = 0;
  while (skipped < output.size() && matched_ < tail_.size()) {
    const std::string_view rest = std::string_view(tail_).substr(matched_);
    std::string_view line = output.substr(skipped);
    line = line.substr(0, std::min(line.find('\n'), line.size() - 1) + 1);
    if (line.starts_with(rest)) {
      line = rest;
    }  // the log ends within it
    if (!rest.starts_with(line)) {
      const std::size_t at = rest.find('\n' + std::string(line));
      if (at == std::string_view::npos) {
        matched_ = tail_.size();
        break;
      }
      matched_ += at + 1;
    }
    matched_ += line.size();
    skipped += line.size();
  }
  return skipped;
}

}  // namespace ssi
