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
    Meaning{"No space left on device", "the checkpoint disk is full"},
    Meaning{"suspending seccomp failed",
            "a process has its own seccomp filter"},
    Meaning{"Can't retrieve FDs from socket",
            "a process uses io_uring, which criu cannot save"},
    Meaning{"Unseizable non-zombie",
            "a debugger is tracing a process of the job"},
    Meaning{"Can't dump nested user namespace",
            "a process of the job has namespaces of its own"},
    Meaning{"Can't dump ghost file",
            "a process uses a deleted file larger than 1 GiB"},
    Meaning{"External socket is used",
            "a process is connected to one outside of the job"},
    Meaning{"unresolved for",
            "a process was connected to one outside of the job"},
    Meaning{
        "Can't resolve name for socket",
        "a process has bound a Unix socket to a relative path that is gone"},
    Meaning{"Can't turn TCP repair mode ON",
            "a process has a network connection, which cannot be preserved"},
    Meaning{"doesn't live in IPC ns", "a process uses System V shared memory"},
    Meaning{"Can't lookup mount=",
            "a process has an open file whose path is not visible to the job"},
    Meaning{"Can't open mapped", "a process maps a deleted file"},
    Meaning{"Can't dump file",
            "a process has something open that criu cannot "
            "save"},
    Meaning{"Dump eventpoll",
            "an epoll instance watches a file that its process has closed"},
    Meaning{"Can't create link remap",
            "a process has a file open under a removed name"},
    Meaning{"Control messages in queue",
            "a Unix socket has unread ancillary data"},
    Meaning{"OOM storing pipe", "the job has more than 1,024 pipes"},
    Meaning{"Can't setgroups",
            "this login's groups differ from those of the checkpoint"},
    Meaning{"bad size", "a file of the job has changed size"},
    Meaning{"bad build-ID", "a program or library of the job was replaced"},
    Meaning{"bad mode", "a file of the job has changed permissions"},
    Meaning{"on restore: No such file", "a file of the job is gone"},
    Meaning{"Can't fork for", "a process of the job cannot be created"},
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
