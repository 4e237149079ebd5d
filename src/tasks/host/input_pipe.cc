#include "tasks/host/input_pipe.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>

namespace ssi::tasks {

void InputPipe::Resume(std::uint64_t offset) {
  written_ = offset;
  if (!pipe_.in.valid()) {
    return;
  }
  state_ = State::kAsking;
  ToHome message;
  message.mutable_input_wanted()->set_task(task_);
  message.mutable_input_wanted()->set_offset(offset);
  context_.send(message);
}

void InputPipe::OnReconnected() {
  if (state_ == State::kAsking) {
    Resume(written_);
  }
}

std::uint64_t InputPipe::Suspend() {
  state_ = State::kSuspended;
  poll_.Stop();
  // O_NONBLOCK would apply to the task too.
  std::array<char, 4096> unread{};
  const iovec buffer{unread.data(), unread.size()};
  for (ssize_t size = 0;
       (size = ::vmsplice(task_end(), &buffer, 1, SPLICE_F_NONBLOCK)) > 0;) {
    written_ -= static_cast<std::uint64_t>(size);
  }
  return written_;
}

void InputPipe::OnInput(const StreamData& input) {
  if (state_ != State::kAsking || input.offset() != written_) {
    return;
  }
  if (input.data().empty()) {
    state_ = State::kSuspended;
    pipe_.in.Reset();
    return;
  }
  state_ = State::kOffering;
  const ssize_t size =
      ::write(pipe_.in.get(), input.data().data(), input.data().size());
  written_ += static_cast<std::uint64_t>(std::max<ssize_t>(size, 0));
  AwaitEmpty(std::chrono::microseconds(100));
}

// No event tells that a pipe has become empty.
void InputPipe::AwaitEmpty(Nanos pause) {
  poll_.Start(pause, [this, pause] {
    int unread = 0;
    if (::ioctl(task_end(), FIONREAD, &unread) == 0 && unread == 0) {
      Resume(written_);
    } else {
      AwaitEmpty(
          std::min<Nanos>(pause * 5 / 4, std::chrono::milliseconds(200)));
    }
  });
}

}  // namespace ssi::tasks
