#include "tasks/job/signal_names.h"

#include <algorithm>
#include <csignal>
#include <map>

#include "base/files.h"

namespace ssi::tasks {

Result<int> SignalNamed(std::string name) {
  const std::map<std::string, int> signals = {
      {"HUP", SIGHUP},   {"INT", SIGINT},   {"QUIT", SIGQUIT},
      {"ABRT", SIGABRT}, {"KILL", SIGKILL}, {"ALRM", SIGALRM},
      {"TERM", SIGTERM}, {"USR1", SIGUSR1}, {"USR2", SIGUSR2},
      {"URG", SIGURG},   {"CONT", SIGCONT}, {"STOP", SIGSTOP},
      {"TSTP", SIGTSTP}, {"XCPU", SIGXCPU}};
  std::ranges::transform(name, name.begin(),
                         [](unsigned char c) { return std::toupper(c); });
  name.erase(0, name.starts_with("SIG") ? 3 : 0);
  const int number = signals.contains(name)
                         ? signals.at(name)
                         : ParseNumber<int>(name).value_or(0);
  if (number <= 0 || number >= NSIG) {
    return Fail(ErrorCode::kInvalid, "Unknown job signal: {}", name);
  }
  return number;
}

}  // namespace ssi::tasks
