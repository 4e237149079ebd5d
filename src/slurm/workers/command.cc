#include "slurm/workers/command.h"

#include <poll.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include "base/files.h"
#include "base/printable.h"
#include "base/spawn.h"
#include "base/strings.h"
#include "base/text_format.h"
#include "base/unique_fd.h"

namespace ssi::workers {

namespace {

// The daemon's SIGCHLD handler takes the wait status of every child, so a shell
// reports it through a pipe on fd 0.
constexpr const char* kReportStatus =
    R"(cd "$1" 2>/dev/null || cd /; shift; "$@" </dev/null; printf $? >&0)";

Result<std::string> ContentsOf(const UniqueFd& file) {
  const auto size = std::max<off_t>(0, ::lseek(file.get(), 0, SEEK_END));
  std::string text(static_cast<std::size_t>(size), '\0');
  ::lseek(file.get(), 0, SEEK_SET);
  SSI_TRY(ReadAll(file.get(), text.data(), text.size()));
  return text;
}

int AwaitStatus(pid_t shell, const UniqueFd& pipe, Nanos timeout) {
  pollfd ready{pipe.get(), POLLIN, 0};
  const timespec limit = InTimespec(timeout);
  std::array<char, 8> digits{};
  if (TEMP_FAILURE_RETRY(::ppoll(&ready, 1, &limit, nullptr)) == 1) {
    (void)!::read(pipe.get(), digits.data(), digits.size() - 1);
  } else {
    ::kill(-shell, SIGKILL);
  }
  ::waitpid(shell, nullptr, 0);
  return ParseNumber<int>(digits.data()).value_or(CommandOutput::kNoAnswer);
}

Result<CommandOutput> RunInShell(std::vector<std::string> words,
                                 const CommandContext& context) {
  SSI_ASSIGN(Pipe pipe, MakePipe());
  SSI_ASSIGN(const UniqueFd out, MakeMemFd("out"));
  SSI_ASSIGN(const UniqueFd err, MakeMemFd("err"));
  const std::string script = fmt::format(
      "{}{}", context.ignores_sigterm ? "trap '' TERM; " : "", kReportStatus);
  words.insert(words.begin(),
               {"/bin/sh", "-c", script, "sh", context.directory});
  const auto environment = ArgumentsOf(context.environment);
  const SpawnOptions options{.streams = {pipe.in.get(), out.get(), err.get()},
                             .own_session = true,
                             .environment = environment.data()};
  SSI_ASSIGN(const pid_t shell, Spawn(words, options));
  pipe.in.Reset();
  CommandOutput output{AwaitStatus(shell, pipe.out, context.timeout)};
  SSI_ASSIGN(output.out, ContentsOf(out));
  SSI_ASSIGN(output.err, ContentsOf(err));
  return output;
}

}  // namespace

std::unexpected<Error> CommandOutput::Failure(ErrorCode code) const {
  return Fail(code, "{}", QuoteOutput(err));
}

CommandOutput RunCommand(const std::vector<std::string>& words,
                         const CommandContext& context) {
  auto output = RunInShell(words, context);
  if (!output) {
    return {.err = output.error().message};
  }
  if (output->status == CommandOutput::kNoAnswer) {
    output->err += fmt::format("\n{} did not answer within {}", words[0],
                               FormatDuration(context.timeout));
  } else if (output->status != 0 && QuoteOutput(output->err).empty()) {
    output->err = fmt::format("{}\n{} exited with status {}", output->out,
                              words[0], output->status);
  }
  return *std::move(output);
}

std::string QuoteOutput(std::string_view text) {
  constexpr std::size_t kLongest = 500;
  text.remove_prefix(text.size() - std::min(text.size(), kLongest));
  std::string quote;
  for (const auto& line : SplitAt(text, '\n')) {
    quote += quote.empty() || line.empty() ? line : "; " + line;
  }
  return ValidUtf8(Printable(quote, ' '));
}

}  // namespace ssi::workers
