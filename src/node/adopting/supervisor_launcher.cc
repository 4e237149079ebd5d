#include "node/adopting/supervisor_launcher.h"

#include <fcntl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <string_view>
#include <utility>

#include "base/paths.h"
#include "base/spawn.h"
#include "process/procfs/processes.h"

namespace ssi {

void SupervisorLauncher::Start(pid_t head, OnStarted then) {
  if (auto spawned = IsStarting(head) ? Status() : Spawn(head); !spawned) {
    then(spawned);
    return;
  }
  starting_.at(head).waiting.push_back(std::move(then));
}

Status SupervisorLauncher::Spawn(pid_t head) {
  SSI_ASSIGN(UniqueFd null, Open("/dev/null", O_RDWR));
  SSI_ASSIGN(Pipe words, MakePipe());
  SSI_TRY(SetNonBlocking(words.out.get(), true));
  SSI_TRY(
      ssi::Spawn({kSupervisorName, "--beside", "--adopt", std::to_string(head)},
                 {.streams = {null.get(), null.get(), words.in.get()},
                  .program = ProgramDirectory() + "/ssi-job",
                  .own_session = true}));
  Starting& starting = starting_[head];
  starting.words = std::move(words.out);
  starting.watch = std::make_unique<ReadWatch>(
      loop_, starting.words.get(), [this, head] { OnStderr(head); });
  return {};
}

void SupervisorLauncher::OnStderr(pid_t head) {
  std::array<char, 1024> bytes{};
  const ssize_t size =
      ::read(starting_.at(head).words.get(), bytes.data(), bytes.size() - 1);
  if (size < 0 && errno == EAGAIN) {
    return;
  }
  const std::string_view text(bytes.data());
  const Status status = text.empty() ? Status()
                                     : Fail(ErrorCode::kDenied, "{}",
                                            text.substr(0, text.find('\n')));
  const auto waiting = std::move(starting_.at(head).waiting);
  starting_.erase(head);
  for (const auto& then : waiting) {
    then(status);
  }
}

}  // namespace ssi
