#include "checkpoint/criu/criu_messages.h"

#include <array>

#include <fmt/format.h>

namespace ssi::checkpoint {

namespace {

// `found` matches anywhere in CRIU's message.
struct Meaning {
  std::string_view found;
  std::string_view words;
};

// The first match wins.
constexpr std::array kMeanings = {
    Meaning{"No space left on device", "the disk of the checkpoint is full"},
    Meaning{"suspending seccomp failed",
            "a process has a system-call filter of its own"},
    Meaning{"Can't retrieve FDs from socket",
            "a process uses io_uring, which criu cannot save"},
    Meaning{"Unseizable non-zombie", "a debugger traces a process of the job"},
    Meaning{"Can't dump nested user namespace",
            "a process of the job has namespaces of its own"},
    Meaning{"Can't dump ghost file",
            "a process has deleted a file of more than 1 GiB that it uses"},
    Meaning{"External socket is used",
            "a process is connected to one outside of the job"},
    Meaning{"unresolved for", "a process was connected to one outside of it"},
    Meaning{
        "Can't resolve name for socket",
        "a process has bound a Unix socket to a relative path that is gone"},
    Meaning{"Can't turn TCP repair mode ON",
            "a process has a network connection, which would not come along"},
    Meaning{"doesn't live in IPC ns", "a process uses System V shared memory"},
    Meaning{"Can't lookup mount=",
            "a process has a file open that the job does not see by its name"},
    Meaning{"Can't open mapped", "a process uses a deleted file as memory"},
    Meaning{"Can't dump file",
            "a process has something open that criu cannot "
            "save"},
    Meaning{
        "Can't setgroups",
        "this login has other groups than the one that made the checkpoint"},
    Meaning{"bad size", "a file of the job has another length now"},
    Meaning{"bad build-ID", "a program or library of the job was replaced"},
    Meaning{"bad mode", "a file of the job has other permissions now"},
    Meaning{"on restore: No such file", "a file of the job is gone"},
    Meaning{"Can't fork for", "a process number of the job is taken"},
    Meaning{"Unexpected EOF on", "the images are not complete"},
};

// Logged by every unprivileged CRIU run.
constexpr std::array<std::string_view, 4> kHarmless = {
    "Failed to turn off repair mode",
    "Unexpected error: -1(Operation not permitted)", "rlimit: Can't setup",
    "UFFD is not supported"};

bool IsHarmless(std::string_view line) {
  for (auto text : kHarmless) {
    if (line.find(text) != std::string_view::npos) {
      return true;
    }
  }
  return false;
}

}  // namespace

// (00.004512)     17: Error (criu/files-reg.c:2353): Can't open file x
std::string FirstError(std::string_view log) {
  constexpr std::string_view kStart = "Error (";
  for (std::size_t at = 0; at < log.size();) {
    std::size_t end = std::min(log.find('\n', at), log.size());
    std::string_view line = log.substr(at, end - at);
    at = end + 1;
    auto start = line.find(kStart);
    if (start == std::string_view::npos || IsHarmless(line)) {
      continue;
    }
    auto text = line.find("): ", start);
    return std::string(text == std::string_view::npos ? line.substr(start)
                                                      : line.substr(text + 3));
  }
  return "";
}

std::string ExplainCriuError(std::string_view error) {
  if (error.empty()) {
    return "criu failed and did not say why";
  }
  for (const auto& meaning : kMeanings) {
    if (error.find(meaning.found) != std::string_view::npos) {
      return fmt::format("{} (criu: {})", meaning.words, error);
    }
  }
  return fmt::format("criu: {}", error);
}

}  // namespace ssi::checkpoint
