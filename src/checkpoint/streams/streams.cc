#include "checkpoint/streams/streams.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <utility>

#include "checkpoint/files/other_writers.h"
#include "checkpoint/space/setup_report.h"
#include "fs/shared/file_stat.h"

namespace ssi::checkpoint {

namespace {

bool IsATerminal(int fd) {
  return ::isatty(fd) == 1;
}

bool SameFile(int one, int other) {
  struct stat first {};
  struct stat second {};
  return ::fstat(one, &first) == 0 && ::fstat(other, &second) == 0 &&
         first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

// Returns nullopt unless `fd` is a regular file that has not been deleted.
std::optional<StreamFile> FileOf(int fd) {
  struct stat info {};
  std::error_code gone;
  if (fd < 0 || ::fstat(fd, &info) != 0 || !S_ISREG(info.st_mode) ||
      info.st_nlink == 0) {
    return std::nullopt;
  }
  auto path =
      std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", fd), gone);
  auto at = ::lseek(fd, 0, SEEK_CUR);
  if (gone || at < 0) {
    return std::nullopt;
  }
  const auto flags = static_cast<unsigned>(::fcntl(fd, F_GETFL));
  return StreamFile{-1,
                    path,
                    static_cast<std::uint64_t>(at),
                    static_cast<std::uint64_t>(info.st_size),
                    flags & (O_ACCMODE | O_APPEND),
                    false};
}

// Whether this user can reopen the file by path.
bool CanBeOpenedAgain(int fd) {
  const auto file = FileOf(fd);
  if (!file) {
    return false;
  }
  const unsigned use = file->flags & O_ACCMODE;
  const int access =
      (use != O_WRONLY ? R_OK : 0) | (use != O_RDONLY ? W_OK : 0);
  auto its = StatFile(fd);
  auto named = StatFile(file->path);
  return its && named && its->inode == named->inode &&
         its->file_system == named->file_system &&
         ::faccessat(AT_FDCWD, file->path.c_str(), access, AT_EACCESS) == 0;
}

// Bytes in a pipe, or from the position in a file to its end.
std::size_t Waiting(const UniqueFd& pipe) {
  int size = 0;
  return pipe.valid() && ::ioctl(pipe.get(), FIONREAD, &size) == 0
             ? static_cast<std::size_t>(size)
             : 0;
}

}  // namespace

Result<Pipe> MakeLargePipe() {
  constexpr int kSize = 1 << 20;
  auto pipe = MakePipe();
  if (pipe) {
    (void)::fcntl(pipe->in.get(), F_SETPIPE_SZ, kSize);
  }
  return pipe;
}

Result<std::string> PeekAt(const UniqueFd& pipe) {
  std::string text(Waiting(pipe), '\0');
  if (!text.empty()) {
    SSI_ASSIGN(Pipe copy, MakeLargePipe());
    ssize_t size =
        ::tee(pipe.get(), copy.in.get(), text.size(), SPLICE_F_NONBLOCK);
    if (size != static_cast<ssize_t>(text.size())) {
      return FailErrno(size < 0 ? errno : EAGAIN, "copy the job's input");
    }
    SSI_TRY(ReadAll(copy.out.get(), text.data(), text.size()));
  }
  return text;
}

Result<Streams> Streams::Make(const FdFlags& files) {
  Streams streams;
  for (std::size_t stream = 0; stream < files.size(); ++stream) {
    const int user = static_cast<int>(stream);
    streams.files_.at(stream) = files.at(stream) && CanBeOpenedAgain(user);
    if (streams.files_.at(stream)) {
      SSI_ASSIGN(streams.jobs_.at(stream), Duplicate(user));
    }
  }
  for (int output : {STDOUT_FILENO, STDERR_FILENO}) {
    if (IsATerminal(output) && !streams.terminal_) {
      bool keys = IsATerminal(STDIN_FILENO) && output == STDOUT_FILENO;
      SSI_ASSIGN(auto terminal, Terminal::Make(output, keys));
      streams.terminal_.emplace(std::move(terminal));
    }
  }
  SSI_TRY(streams.ConnectInput());
  SSI_TRY(streams.ConnectOutputs());
  return streams;
}

Status Streams::ConnectInput() {
  if (files_[STDIN_FILENO]) {
    return {};
  }
  SSI_ASSIGN(UniqueFd user, Duplicate(STDIN_FILENO));
  typed_ = IsATerminal(user.get()) ? user.get() : -1;
  if (typed_ >= 0 && IsATerminal(STDOUT_FILENO)) {
    SSI_ASSIGN(UniqueFd keys, Duplicate(terminal_->master().get()));
    input_.emplace(std::move(user), std::move(keys));
    return {};
  }
  SSI_ASSIGN(Pipe pipe, MakeLargePipe());
  jobs_[STDIN_FILENO] = std::move(pipe.out);
  input_.emplace(std::move(user), std::move(pipe.in));
  return {};
}

Status Streams::ConnectOutputs() {
  if (terminal_) {
    SSI_ASSIGN(
        UniqueFd user,
        Duplicate(IsATerminal(STDOUT_FILENO) ? STDOUT_FILENO : STDERR_FILENO));
    SSI_ASSIGN(UniqueFd shown, Duplicate(terminal_->master().get()));
    outputs_.emplace_back(std::move(shown), std::move(user));
  }
  for (int output : {STDOUT_FILENO, STDERR_FILENO}) {
    UniqueFd& its = jobs_.at(static_cast<std::size_t>(output));
    std::size_t& copied_by = output_of_.at(static_cast<std::size_t>(output));
    if (its.valid()) {
      continue;  // a file
    }
    if (IsATerminal(output)) {
      copied_by = 0;
      continue;
    }
    // One pipe for 2>&1, which keeps the order.
    if (output == STDERR_FILENO && OutputOf(STDOUT_FILENO) != nullptr &&
        SameFile(STDOUT_FILENO, STDERR_FILENO)) {
      SSI_ASSIGN(its, Duplicate(jobs_[STDOUT_FILENO].get()));
      copied_by = output_of_[STDOUT_FILENO];
      continue;
    }
    SSI_ASSIGN(UniqueFd user, Duplicate(output));
    SSI_ASSIGN(Pipe pipe, MakeLargePipe());
    its = std::move(pipe.in);
    copied_by = outputs_.size();
    outputs_.emplace_back(std::move(pipe.out), std::move(user));
  }
  return {};
}

void Streams::Enter() const {
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const UniqueFd& its = jobs_.at(static_cast<std::size_t>(stream));
    ::dup2(its.valid() ? its.get() : terminal_->slave().get(), stream);
  }
}

void Streams::LetGo() {
  // The reader of an output must see EOF when the job closes it.
  if (auto null = Open("/dev/null", O_RDWR)) {
    for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
      ::dup2(null->get(), stream);
    }
  }
  for (std::size_t output = STDOUT_FILENO; output < jobs_.size(); ++output) {
    if (!files_.at(output)) {
      jobs_.at(output).Reset();
    }
  }
}

const Pump* Streams::OutputOf(int stream) const {
  const std::size_t output = output_of_.at(static_cast<std::size_t>(stream));
  return output == kNone ? nullptr : &outputs_.at(output);
}

void Streams::RestoreUserStreams() const {
  if (!input_ended()) {
    ::dup2(input_ ? input_->from() : jobs_[STDIN_FILENO].get(), STDIN_FILENO);
  }
  for (int stream : {STDOUT_FILENO, STDERR_FILENO}) {
    const Pump* output = OutputOf(stream);
    const int users = output != nullptr
                          ? output->to()
                          : jobs_.at(static_cast<std::size_t>(stream)).get();
    if (users >= 0) {
      ::dup2(users, stream);
    } else if (stream == STDERR_FILENO &&
               output_of_[STDOUT_FILENO] == output_of_[STDERR_FILENO]) {
      ::dup2(STDOUT_FILENO, stream);
    } else if (auto unread = MakePipe()) {
      // The reader is gone, so writes must keep failing with EPIPE.
      ::dup2(unread->in.get(), stream);
    }
  }
}

bool Streams::IsFile(int fd) {
  return FileOf(fd).has_value();
}

bool Streams::InputIsFile() const {
  return !input_ || IsFile(input_->from());
}

bool Streams::InBackground() const {
  return typed_ >= 0 && !input_->ended() && !InForeground(typed_);
}

void Streams::AddTo(std::vector<pollfd>& waits) const {
  if (drain_) {
    drain_->AddTo(waits);
  }
  if (input_) {
    input_->AddTo(waits, !held_ && !InBackground());
  }
  for (const auto& output : outputs_) {
    output.AddTo(waits);
  }
}

void Streams::Run() {
  if (drain_) {
    drain_->Run();
  }
  if (input_) {
    input_->Run(!held_ && !InBackground());
  }
  for (auto& output : outputs_) {
    output.Run();
  }
}

Streams::Due Streams::OutputTotals() const {
  Due due{};
  std::transform(outputs_.begin(), outputs_.end(), due.begin(),
                 [](const Pump& output) { return output.Due(); });
  return due;
}

bool Streams::Reached(const Due& due) const {
  for (std::size_t i = 0; i < outputs_.size(); ++i) {
    if (!outputs_[i].ended() && outputs_[i].written() < due.at(i)) {
      return false;
    }
  }
  return true;
}

// For an output pipe, returns the read end instead.
int Streams::JobsEnd(int stream) const {
  const auto index = static_cast<std::size_t>(stream);
  if (stream == STDIN_FILENO && jobs_[STDIN_FILENO].valid()) {
    return jobs_[STDIN_FILENO].get();
  }
  const bool is_terminal =
      stream == STDIN_FILENO || IsTerminal(output_of_.at(index));
  return is_terminal ? terminal_->slave().get()
                     : outputs_[output_of_.at(index)].from();
}

SettledStreams Streams::Settled() const {
  SettledStreams settled;
  settled.input_ended =
      input_ended() || (!input_ && Waiting(jobs_[STDIN_FILENO]) == 0);
  auto add = [&settled](int stream, std::optional<StreamFile> file) {
    if (file) {
      file->stream = stream;
      settled.files.push_back(*std::move(file));
    }
  };
  for (int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const auto index = static_cast<std::size_t>(stream);
    const int its = files_.at(index) ? jobs_.at(index).get() : JobsEnd(stream);
    const std::string name = fmt::format("/proc/self/fd/{}", its);
    settled.keys.at(index) =
        files_.at(index) ? KeyOfFile(name) : KeyOfStream(name);
    if (auto file = files_.at(index) ? FileOf(its) : std::nullopt) {
      file->is_shared = stream != STDIN_FILENO && IsOpenElsewhere(file->path);
      add(stream, std::move(file));
    }
  }
  if (auto file = input_ ? FileOf(input_->from()) : std::nullopt) {
    // Subtract the data that the relay has read ahead.
    file->at -= std::min<std::uint64_t>(
        file->at, Waiting(jobs_[STDIN_FILENO]) + input_->text().size());
    add(STDIN_FILENO, std::move(file));
  }
  for (std::size_t i = 0; i < outputs_.size(); ++i) {
    if (!IsTerminal(i)) {
      add(StreamOf(i), FileOf(outputs_[i].to()));
    }
  }
  return settled;
}

Result<std::string> Streams::UnreadInput() const {
  if (!input_) {
    return std::string();
  }
  SSI_ASSIGN(std::string text, PeekAt(jobs_[STDIN_FILENO]));
  return text + input_->text();
}

Status Streams::DrainInput() {
  struct stat info {};
  if (input_ && ::fstat(input_->from(), &info) == 0 && S_ISFIFO(info.st_mode)) {
    SSI_ASSIGN(UniqueFd input, Duplicate(input_->from()));
    SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_WRONLY | O_NONBLOCK));
    drain_.emplace(std::move(input), std::move(null));
  }
  return {};
}

std::optional<Error> Streams::TakeFailure() {
  for (auto& output : outputs_) {
    if (auto failure = output.TakeFailure()) {
      return failure;
    }
  }
  return std::nullopt;
}

void Streams::SetInputObserver(std::function<void(std::string_view)> on_input) {
  if (input_) {
    input_->on_read = std::move(on_input);
  }
}

}  // namespace ssi::checkpoint
