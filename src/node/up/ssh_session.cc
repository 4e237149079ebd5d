#include "node/up/ssh_session.h"

#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <deque>
#include <optional>

#include "base/asio.h"
#include "base/spawn.h"
#include "base/unique_fd.h"
#include "process/procfs/process_handle.h"

namespace ssi::up {

namespace {

constexpr std::size_t kMaxStderrBytes = 16384;  // keep the tail, not the banner

std::vector<std::string> EnvironmentWith(const std::vector<std::string>& more) {
  std::vector<std::string> all = more;
  for (char** at = environ; *at != nullptr; ++at) {
    const std::string_view entry = *at;
    const auto name = entry.substr(0, entry.find('=') + 1);
    if (std::ranges::none_of(
            more, [&](const auto& one) { return one.starts_with(name); })) {
      all.emplace_back(entry);
    }
  }
  return all;
}

}  // namespace

struct SshSession::State : std::enable_shared_from_this<SshSession::State> {
  State(Loop& in_loop, Hooks its_hooks)
      : loop(in_loop), hooks(std::move(its_hooks)) {}

  void Watch() {
    const auto weakly = [this](void (State::*function)()) {
      return [weak = weak_from_this(), function] {
        if (auto strong = weak.lock()) {
          (strong.get()->*function)();
        }
      };
    };
    out_watch.emplace(loop, out.get(), weakly(&State::ReadOutput));
    err_watch.emplace(loop, err.get(), weakly(&State::ReadErrors));
    end_watch.emplace(loop, process, weakly(&State::OnEnd));
  }

  // Reads the available output. Stops watching at end of file.
  void ReadOutput() {
    if (!Take(out, output)) {
      out_watch.reset();
    }
    for (auto end = output.find('\n'); end != std::string::npos && !over;
         end = output.find('\n')) {
      const std::string line = output.substr(0, end);
      output.erase(0, end + 1);
      hooks.on_line(line);
    }
  }

  void ReadErrors() {
    if (!Take(err, errors)) {
      err_watch.reset();
    }
    if (errors.size() > kMaxStderrBytes) {
      errors.erase(0, errors.size() - kMaxStderrBytes);
    }
  }

  static bool Take(const UniqueFd& from, std::string& into) {
    std::array<char, 4096> part{};
    ssize_t size = 0;
    while ((size = ::read(from.get(), part.data(), part.size())) > 0) {
      into.append(part.data(), static_cast<std::size_t>(size));
    }
    return size < 0 && errno == EAGAIN;
  }

  // Triggered by the pidfd rather than by end of file, because a persistent
  // connection (ControlPersist) keeps stderr open.
  void OnEnd() {
    end_watch.reset();
    ::waitpid(pid, nullptr, 0);
    pid = -1;
    ReadErrors();
    ReadOutput();
    if (!over) {
      hooks.on_end(errors);
    }
  }

  void Flush() {
    while (!queue.empty() && in.valid()) {
      const std::string& bytes = *queue.front();
      ssize_t size =
          ::write(in.get(), bytes.data() + sent, bytes.size() - sent);
      if (size < 0 && errno == EAGAIN) {
        AwaitRoom();
        return;
      }
      if (size < 0) {
        queue.clear();  // the child stopped reading and will report why
        break;
      }
      sent += static_cast<std::size_t>(size);
      if (sent == bytes.size()) {
        queue.pop_front();
        sent = 0;
      }
      hooks.on_sent();
    }
    if (queue.empty() && input_ends) {
      room.reset();
      in.Reset();
    }
  }

  void AwaitRoom() {
    if (!room) {
      auto copy = Duplicate(in.get());
      if (!copy) {
        return;  // out of fds; the HostSession will time out
      }
      room.emplace(loop.context(), copy->Release());
    }
    room->async_wait(asio::posix::descriptor_base::wait_write,
                     [weak = weak_from_this()](const auto& error) {
                       auto strong = weak.lock();
                       if (!error && strong && !strong->over) {
                         strong->Flush();
                       }
                     });
  }

  Loop& loop;
  Hooks hooks;
  UniqueFd in{};  // the parent's pipe ends
  UniqueFd out{};
  UniqueFd err{};
  pid_t pid = -1;
  ProcessHandle process{};
  bool over = false;  // the SshSession was destroyed
  std::string output{};
  std::string errors{};
  std::deque<std::shared_ptr<const std::string>> queue{};
  std::size_t sent = 0;  // bytes written of queue.front()
  bool input_ends = false;
  std::optional<asio::posix::stream_descriptor> room{};
  std::optional<ReadWatch> out_watch{};
  std::optional<ReadWatch> err_watch{};
  std::optional<ExitWatch> end_watch{};
};

Result<std::unique_ptr<SshSession>> SshSession::Start(
    Loop& loop, const std::vector<std::string>& words,
    const std::vector<std::string>& variables, Hooks hooks) {
  auto state = std::make_shared<State>(loop, std::move(hooks));
  SSI_ASSIGN(Pipe in, MakePipe());
  SSI_ASSIGN(Pipe out, MakePipe());
  SSI_ASSIGN(Pipe err, MakePipe());
  state->in = std::move(in.in);
  state->out = std::move(out.out);
  state->err = std::move(err.out);
  for (const auto* fd : {&state->in, &state->out, &state->err}) {
    SSI_TRY(SetNonBlocking(fd->get(), true));
  }
  const auto environment = EnvironmentWith(variables);
  SSI_ASSIGN(
      state->pid,
      Spawn(words, {.streams = {in.out.get(), out.in.get(), err.in.get()},
                    .environment = ArgumentsOf(environment).data()}));
  SSI_ASSIGN(state->process, ProcessHandle::Open(state->pid));
  state->Watch();
  return std::unique_ptr<SshSession>(new SshSession(std::move(state)));
}

SshSession::SshSession(std::shared_ptr<State> state)
    : state_(std::move(state)) {}

SshSession::~SshSession() {
  state_->over = true;
  if (state_->pid > 0) {
    ::kill(state_->pid, SIGTERM);
  }
  state_->room.reset();
  state_->out_watch.reset();
  state_->err_watch.reset();
  state_->end_watch.reset();
}

void SshSession::Send(std::shared_ptr<const std::string> bytes) {
  state_->queue.push_back(std::move(bytes));
  // Defer, so that no callback runs inside this call.
  state_->loop.Post([weak = std::weak_ptr(state_)] {
    auto strong = weak.lock();
    if (strong && !strong->over) {
      strong->Flush();
    }
  });
}

void SshSession::EndInput() {
  state_->input_ends = true;
  Send(std::make_shared<const std::string>());
}

std::size_t SshSession::unsent() const {
  std::size_t size = 0;
  for (const auto& bytes : state_->queue) {
    size += bytes->size();
  }
  return size - state_->sent;
}

}  // namespace ssi::up
