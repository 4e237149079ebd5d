#include "job/relay/host_streams.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

#include "checkpoint/files/client_caches.h"
#include "checkpoint/space/setup_report.h"
#include "checkpoint/streams/saved_streams.h"
#include "checkpoint/streams/streams.h"

namespace ssi {

namespace {

using checkpoint::kTerminalKey;
using checkpoint::MakeLargePipe;

std::size_t At(int stream) {
  return static_cast<std::size_t>(stream);
}

}  // namespace

Result<HostStreams> HostStreams::Make(const checkpoint::Manifest& manifest) {
  std::array<std::string, 3> as;
  for (const auto& stream : manifest.streams()) {
    if (stream.fd() >= 0 && At(stream.fd()) < as.size()) {
      as.at(At(stream.fd())) = stream.key();
    }
  }
  HostStreams streams;
  if (std::any_of(as.begin(), as.end(), [](const std::string& key) {
        return key.starts_with(kTerminalKey);
      })) {
    // The terminal's settings are restored with the job.
    SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_RDWR));
    SSI_ASSIGN(auto terminal,
               checkpoint::Terminal::Make(
                   null.get(), as[STDIN_FILENO].starts_with(kTerminalKey)));
    streams.terminal_.emplace(std::move(terminal));
  }
  SSI_TRY(streams.OpenFiles(manifest));
  SSI_TRY(streams.Connect(as));
  return streams;
}

Status HostStreams::OpenFiles(const checkpoint::Manifest& manifest) {
  std::string output;  // the key of standard output
  for (const auto& stream : manifest.streams()) {
    const std::size_t at = At(stream.fd());
    if (at >= jobs_.size() || stream.path().empty() ||
        !checkpoint::IsFile(stream)) {
      continue;
    }
    const bool again = at == STDERR_FILENO && files_[STDOUT_FILENO] &&
                       !stream.open_twice() && stream.key() == output;
    SSI_ASSIGN(jobs_.at(at),
               again ? Duplicate(jobs_[STDOUT_FILENO].get())
                     : Open(stream.path(), static_cast<int>(stream.flags())));
    if (at != STDIN_FILENO) {
      checkpoint::RevalidateFile(jobs_.at(at).get());
    }
    files_.at(at) = true;
    output = at == STDOUT_FILENO ? stream.key() : output;
    if (::lseek(jobs_.at(at).get(), static_cast<off_t>(stream.length()),
                SEEK_SET) < 0) {
      return FailErrno(errno, "seek in {}", stream.path());
    }
  }
  return {};
}

Status HostStreams::Connect(const std::array<std::string, 3>& as) {
  if (files_[STDIN_FILENO]) {
    // The job reads the file directly.
  } else if (as[STDIN_FILENO].starts_with(kTerminalKey)) {
    SSI_ASSIGN(input_, Duplicate(terminal_->master().get()));
  } else {
    SSI_ASSIGN(Pipe pipe, MakeLargePipe());
    jobs_[STDIN_FILENO] = std::move(pipe.out);
    input_ = std::move(pipe.in);
  }
  for (int output : {STDOUT_FILENO, STDERR_FILENO}) {
    const std::string& key = as.at(At(output));
    if (files_.at(At(output))) {
      continue;
    }
    if (output == STDERR_FILENO && key == as[STDOUT_FILENO]) {
      if (jobs_[STDOUT_FILENO].valid()) {
        SSI_ASSIGN(jobs_[STDERR_FILENO], Duplicate(jobs_[STDOUT_FILENO].get()));
      }
    } else if (key.starts_with(kTerminalKey)) {
      SSI_ASSIGN(outputs_[output], Duplicate(terminal_->master().get()));
    } else {
      SSI_ASSIGN(Pipe pipe, MakeLargePipe());
      jobs_.at(At(output)) = std::move(pipe.in);
      outputs_[output] = std::move(pipe.out);
    }
  }
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const UniqueFd& its = jobs_.at(At(stream));
    const std::string name = fmt::format(
        "/proc/self/fd/{}", its.valid() ? its.get() : terminal_->slave().get());
    keys_.at(At(stream)) = files_.at(At(stream))
                               ? checkpoint::KeyOfFile(name)
                               : checkpoint::KeyOfStream(name);
  }
  return {};
}

void HostStreams::Enter() const {
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const UniqueFd& its = jobs_.at(At(stream));
    ::dup2(its.valid() ? its.get() : terminal_->slave().get(), stream);
  }
}

void HostStreams::LetGo() {
  for (int output : {STDOUT_FILENO, STDERR_FILENO}) {
    if (!files_.at(At(output))) {
      jobs_.at(At(output)).Reset();
    }
  }
}

Result<std::string> HostStreams::Unread() const {
  return files_[STDIN_FILENO] ? std::string()
                              : checkpoint::PeekAt(jobs_[STDIN_FILENO]);
}

std::map<int, std::int64_t> HostStreams::FileOffsets() {
  std::map<int, std::int64_t> offsets;
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const int file = jobs_.at(At(stream)).get();
    if (files_.at(At(stream))) {
      if (stream != STDIN_FILENO && ::fsync(file) != 0 && errno != EINVAL) {
        failure_ = SystemError(errno, "write");
      }
      offsets[stream] = ::lseek(file, 0, SEEK_CUR);
    }
  }
  return offsets;
}

void HostStreams::Correct(checkpoint::SettledStreams& settled) {
  settled.keys = keys_;
  const auto offsets = FileOffsets();
  for (auto& file : settled.files) {
    struct stat info {};
    if (auto place = offsets.find(file.stream);
        place != offsets.end() &&
        ::fstat(jobs_.at(At(file.stream)).get(), &info) == 0) {
      file.at = static_cast<std::uint64_t>(place->second);
      file.size = static_cast<std::uint64_t>(info.st_size);
    }
  }
}

bool HostStreams::Print(std::string_view text) const {
  return files_[STDERR_FILENO] &&
         WriteAll(jobs_[STDERR_FILENO].get(), text.data(), text.size());
}

void HostStreams::SetWindow(const winsize& size) const {
  if (terminal_) {
    (void)::ioctl(terminal_->master().get(), TIOCSWINSZ, &size);
  }
}

}  // namespace ssi
