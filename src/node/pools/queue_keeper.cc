#include "node/pools/queue_keeper.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/paths.h"
#include "base/spawn.h"

namespace ssi {

void QueueKeeper::Start() {
  if (after_exit_ == AfterExit::kStop) {
    return;
  }
  if (is_running()) {
    after_exit_ = AfterExit::kRestart;
    return;
  }
  timer_.Stop();
  after_exit_ = AfterExit::kRestartIfFailed;
  const auto spawn = [this]() -> Status {
    std::vector<std::string> words = {ProgramDirectory() + "/ssictl", "queue"};
    words.insert(words.end(), arguments_.begin(), arguments_.end());
    SSI_ASSIGN(const UniqueFd null, Open("/dev/null", O_RDONLY));
    SSI_ASSIGN(output_, MakeMemFd("queue"));
    SSI_ASSIGN(
        pid_,
        Spawn(words, {.streams = {null.get(), output_.get(), STDERR_FILENO}}));
    SSI_ASSIGN(process_, ProcessHandle::Open(pid_));
    return {};
  };
  if (const Status spawned = spawn(); !spawned) {
    spdlog::warn("cannot serve the queue: {}", spawned.error().message);
    OnExit();
    return;
  }
  watch_.emplace(loop_, process_, [this] { OnExit(); });
}

void QueueKeeper::OnExit() {
  watch_.reset();
  if (after_exit_ == AfterExit::kStop) {
    timer_.Start({}, on_stopped_);
  } else if (after_exit_ == AfterExit::kRestart) {
    timer_.Start({}, [this] { Start(); });
  } else if (::lseek(output_.get(), 0, SEEK_END) <= 0) {
    timer_.Start(pause_, [this] { Start(); });
    pause_ = std::min<Nanos>(2 * pause_, std::chrono::minutes(5));
  }
}

void QueueKeeper::Stop(std::function<void()> then) {
  after_exit_ = AfterExit::kStop;
  on_stopped_ = std::move(then);
  if (is_running() && !process_.HasExited()) {
    ::kill(pid_, SIGTERM);
  }
  timer_.Start(std::chrono::seconds(is_running() ? 30 : 0), on_stopped_);
}

}  // namespace ssi
