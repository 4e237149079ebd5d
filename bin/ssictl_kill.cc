#include "ssictl_kill.h"

#include <signal.h>

#include <algorithm>
#include <cctype>
#include <cstring>
#include <memory>
#include <optional>

#include "base/files.h"
#include "ssictl_ask.h"

namespace ssi {

namespace {

// Accepts "9", "KILL", "SIGKILL" and "kill".
std::optional<int> ReadSignal(std::string text) {
  if (auto number = ParseNumber<int>(text)) {
    return *number >= 0 && *number <= SIGRTMAX ? number : std::nullopt;
  }
  std::ranges::transform(text, text.begin(), [](unsigned char letter) {
    return static_cast<char>(std::toupper(letter));
  });
  if (text.starts_with("SIG")) {
    text.erase(0, 3);
  }
  for (int signal = 1; signal < SIGSYS + 1; ++signal) {
    const char* name = ::sigabbrev_np(signal);
    if (name != nullptr && text == name) {
      return signal;
    }
  }
  return std::nullopt;
}

int Kill(const std::vector<NamedProcess>& processes, int signal) {
  int worst = 0;
  for (const auto& process : processes) {
    wire::Request request = RequestAbout(process);
    request.mutable_signal()->set_pid(process.pid);
    request.mutable_signal()->set_signal(signal);
    worst =
        std::max(worst, Ask(request, [](const wire::Response&) { return 0; }));
  }
  return worst;
}

}  // namespace

void AddKill(CLI::App& app, int& status) {
  auto processes = std::make_shared<std::vector<NamedProcess>>();
  auto signal = std::make_shared<std::string>("TERM");
  auto* kill =
      app.add_subcommand("kill", "Send a signal to processes on any node");
  kill->add_option("-s,--signal", *signal,
                   "Name or number; -9 and -KILL are understood, too")
      ->type_name("SIGNAL")
      ->check([](const std::string& text) {
        return ReadSignal(text) ? ""
                                : text + " is not a signal (like TERM or 15)";
      })
      ->capture_default_str();
  AddProcesses(*kill, *processes)->required();
  kill->callback([processes, signal, &status] {
    status = Kill(*processes, *ReadSignal(*signal));
  });
}

std::vector<std::string> WithSignalOption(std::vector<std::string> words) {
  constexpr std::size_t kOption = 1;
  if (words.size() > kOption && words[0] == "kill" &&
      words[kOption].size() > 1 && words[kOption][0] == '-' &&
      ReadSignal(words[kOption].substr(1))) {
    words[kOption].erase(0, 1);
    words.insert(words.begin() + kOption, "-s");
  }
  return words;
}

}  // namespace ssi
