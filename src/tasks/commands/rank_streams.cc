#include "tasks/commands/rank_streams.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace ssi::tasks {

namespace {

constexpr std::size_t kPipeCapacity = 65536;
// For a rank that reads less than the others, or nothing.
constexpr std::size_t kMaxUnsent = std::size_t{16} << 20;

// Returns the result of read(2).
ssize_t ReadInto(int fd, std::string& text) {
  std::array<char, kPipeCapacity> buffer{};
  const ssize_t size = ::read(fd, buffer.data(), buffer.size());
  text.append(buffer.data(),
              static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
  return size;
}

}  // namespace

Result<UniqueFd> RankStreams::AddInput() {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  SSI_TRY(SetNonBlocking(pipe.in.get(), true));
  inputs_.push_back({std::move(pipe.in)});
  return std::move(pipe.out);
}

Result<UniqueFd> RankStreams::AddOutput(UniqueFd target, std::string label) {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  SSI_TRY(SetNonBlocking(pipe.out.get(), true));
  outputs_.push_back(
      {std::move(pipe.out), std::move(target), std::move(label)});
  return std::move(pipe.in);
}

void RankStreams::Transfer(int wake_up) {
  std::erase_if(inputs_, [this](const Input& input) {
    return !input.pipe.valid() || (has_input_ended_ && input.unsent.empty());
  });
  const bool wants_input =
      std::ranges::any_of(inputs_, &std::string::empty, &Input::unsent) &&
      std::ranges::all_of(inputs_, [](const Input& input) {
        return input.unsent.size() < kMaxUnsent;
      });
  std::vector<pollfd> fds = {{wake_up, POLLIN, 0},
                             {wants_input ? STDIN_FILENO : -1, POLLIN, 0}};
  for (const Input& input : inputs_) {
    fds.push_back({input.unsent.empty() ? -1 : input.pipe.get(), POLLOUT, 0});
  }
  for (const Output& output : outputs_) {
    fds.push_back({output.pipe.get(), POLLIN, 0});
  }
  ::poll(fds.data(), fds.size(), -1);
  auto is_ready = [next = fds.begin() + 1]() mutable {
    return (next++)->revents != 0;
  };
  if (is_ready()) {
    ReadInput();
  }
  for (Input& input : inputs_) {
    if (is_ready()) {
      WriteInput(input);
    }
  }
  for (Output& output : outputs_) {
    if (is_ready()) {
      ReadOutput(output);
    }
  }
}

Status RankStreams::Finish() {
  for (Output& output : outputs_) {
    // Bounded, since a background process may go on writing.
    for (int i = 0; i < 16 && output.pipe.valid() && ReadOutput(output); ++i) {
    }
    WriteLines(output, true);
  }
  return written_;
}

void RankStreams::ReadInput() {
  std::string data;
  const ssize_t size = ReadInto(STDIN_FILENO, data);
  has_input_ended_ = size == 0 || (size < 0 && errno != EAGAIN);
  for (Input& input : inputs_) {
    input.unsent += data;
  }
}

void RankStreams::WriteInput(Input& input) {
  const ssize_t size =
      ::write(input.pipe.get(), input.unsent.data(), input.unsent.size());
  if (size >= 0) {
    input.unsent.erase(0, static_cast<std::size_t>(size));
  } else if (errno != EAGAIN) {
    input.pipe.Reset();
  }
}

bool RankStreams::ReadOutput(Output& output) {
  const ssize_t size = ReadInto(output.pipe.get(), output.line);
  if (size == 0) {
    output.pipe.Reset();
  }
  WriteLines(output, size == 0 || (output.line.size() > kPipeCapacity &&
                                   !output.line.contains('\n')));
  return size > 0;
}

void RankStreams::WriteLines(Output& output, bool is_last) {
  if (is_last && !output.label.empty() && !output.line.empty() &&
      !output.line.ends_with('\n')) {
    output.line += '\n';
  }
  const std::size_t end =
      is_last ? output.line.size() : output.line.rfind('\n') + 1;
  std::string text;
  for (std::size_t at = 0; at < end;) {
    const std::size_t next = std::min(output.line.find('\n', at), end - 1) + 1;
    text.append(output.label).append(output.line, at, next - at);
    at = next;
  }
  output.line.erase(0, end);
  if (Status written = WriteAll(output.target.get(), text.data(), text.size());
      !written) {
    written_ = std::move(written);
    output.pipe.Reset();
  }
}

}  // namespace ssi::tasks
