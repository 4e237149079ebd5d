#include "tasks/batch/script.h"

#include <unistd.h>

#include <cstdlib>
#include <sstream>
#include <string_view>

#include "base/files.h"
#include "base/shell_quote.h"

namespace ssi::batch {

namespace {

// The environment and our own options need room, too.
constexpr std::size_t kMaxInlineLength = std::size_t{64} << 10;
constexpr std::size_t kMaxShownLength = 1000;

// Whether one of the commands may run in the background.
bool HasBackground(std::string_view line) {
  constexpr std::string_view kOperators = "&<>|";  // &&, >&, &>, |&
  for (auto at = line.find('&'); at != line.npos; at = line.find('&', at + 1)) {
    const bool after = at > 0 && kOperators.contains(line[at - 1]);
    const bool before =
        at + 1 < line.size() && kOperators.contains(line[at + 1]);
    if (!after && !before) {
      return true;
    }
  }
  return false;
}

// Removes a trailing &, so that the command's exit status counts and signals
// reach it as usual.
std::string InForeground(const std::string& line) {
  const auto end = line.find_last_not_of(" \t\r");
  if (end == line.npos || end == 0 || line[end] != '&' ||
      std::string_view("&<>|;\\").contains(line[end - 1])) {
    return line;
  }
  const std::string rest = line.substr(0, end);
  return HasBackground(rest) ? rest + "\nset -- $?; wait; exit $1" : rest;
}

}  // namespace

std::string ShellForLines() {
  const char* set = std::getenv("PATH");
  std::istringstream directories(std::string(set != nullptr ? set : "") +
                                 ":/bin:/usr/bin");
  for (std::string directory; std::getline(directories, directory, ':');) {
    std::string bash = directory + "/bash";
    if (directory.starts_with('/') && ::access(bash.c_str(), X_OK) == 0) {
      return bash;
    }
  }
  return "/bin/sh";
}

Result<std::string> ScriptFor(const std::string& line, UniqueFd& file) {
  std::string text = InForeground(line);
  if (text.size() <= kMaxInlineLength) {
    return text;
  }
  SSI_ASSIGN(file, MakeMemFd("line"));
  text += "\n";
  SSI_TRY(WriteAll(file.get(), text.data(), text.size()));
  return fmt::format(". /proc/{}/fd/{}", ::getpid(), file.get());
}

std::string LineOfCommand(const std::vector<std::string>& words) {
  std::string line;
  for (const std::string& word : words) {
    line += (line.empty() ? "" : " ") + ShellQuote(word);
  }
  return line;
}

std::string Shortened(const std::string& line) {
  if (line.size() <= kMaxShownLength) {
    return line;
  }
  // Do not cut inside a UTF-8 sequence.
  std::size_t end = kMaxShownLength;
  while (end > 0 && (static_cast<unsigned char>(line[end]) & 0xC0) == 0x80) {
    --end;
  }
  return fmt::format("{}... ({})", line.substr(0, end),
                     FormatSize(line.size()));
}

}  // namespace ssi::batch
