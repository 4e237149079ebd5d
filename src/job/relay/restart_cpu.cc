#include "job/relay/restart_cpu.h"

#include <signal.h>

#include <fmt/ranges.h>

#include "base/shell_quote.h"

namespace ssi {

namespace {

// A shell reports its command's signal in the exit status.
bool EndedBySignal(const FrontMessage& end, int signal) {
  constexpr int kBySignal = 128;
  return (end.kind == FrontMessage::Kind::kKilled && end.value == signal) ||
         (end.kind == FrontMessage::Kind::kExited &&
          end.value == kBySignal + signal);
}

}  // namespace

void ExplainCpuFault(const FrontMessage& end,
                     const checkpoint::Settings& settings,
                     const std::string& directory, const UniqueFd& front) {
  const bool is_illegal = EndedBySignal(end, SIGILL);
  // Java and other runtimes catch SIGILL and abort.
  if (settings.missing_cpu_features().empty() ||
      (!is_illegal && !EndedBySignal(end, SIGABRT))) {
    return;
  }
  PrintViaFront(
      front,
      fmt::format("ssirun: the job {} because the CPU here lacks {}. Its "
                  "checkpoints are kept: run `ssirun --restart {} --rollback` "
                  "on a machine like the one where it started\n",
                  is_illegal ? "got SIGILL, probably" : "aborted, possibly",
                  fmt::join(settings.missing_cpu_features(), ", "),
                  ShellQuote(directory)));
}

}  // namespace ssi
