#include "tasks/named_paths.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <utility>

#include <climits>

#include "base/path_names.h"
#include "checkpoint/files/client_caches.h"
#include "tasks/batch/shell_words.h"

namespace ssi::tasks {

namespace {

constexpr std::size_t kMaxRefreshedPaths = 2000;  // a round trip each

void AddPathWord(std::string word, const std::string& home,
                 std::vector<std::string>& paths) {
  for (const std::string_view name : {"~", "$HOME", "${HOME}"}) {
    if (word.starts_with(name) &&
        (word.size() == name.size() || word[name.size()] == '/')) {
      word.replace(0, name.size(), home);
    }
  }
  if (!word.empty() && word.size() < PATH_MAX && !word.starts_with('-')) {
    paths.push_back(std::move(word));
  }
}

}  // namespace

std::vector<std::string> PathWords(std::string_view line,
                                   const std::string& home) {
  std::vector<std::string> paths;
  auto words = batch::SplitShellWords(line);
  for (std::size_t i = 0, outer = words.size(); i < words.size(); ++i) {
    const batch::ShellWord word = words[i];
    // Inside quotes a lone ~ is more often an operator of awk or R.
    if (word.is_operator || (i >= outer && word.text == "~")) {
      continue;
    }
    AddPathWord(word.text, home, paths);
    if (i < outer && word.text.find_first_of(" \t\n<>(") != std::string::npos) {
      const auto inner = batch::SplitShellWords(word.text);
      words.insert(words.end(), inner.begin(), inner.end());
    } else if (const auto sign = word.text.find('=');
               sign != std::string::npos && !word.text.ends_with("=~")) {
      AddPathWord(word.text.substr(sign + 1), home, paths);
    }
  }
  return paths;
}

bool IsTemporaryPath(const std::string& path) {
  return IsInOrBelow(path, "/tmp") || IsInOrBelow(path, "/var/tmp") ||
         IsInOrBelow(path, "/dev/shm");
}

PathRefresh::PathRefresh(std::string working_directory, std::string home)
    : working_directory_(std::move(working_directory)),
      home_(std::move(home)),
      is_needed_(checkpoint::IsOnNetworkFileSystem(working_directory_) ||
                 checkpoint::IsOnNetworkFileSystem(home_)) {}

void PathRefresh::AddLine(std::string_view line) {
  if (!is_needed_) {
    return;
  }
  directories_.insert(working_directory_);
  for (const std::string& word : PathWords(line, home_)) {
    const std::string path =
        word.starts_with('/') ? word : working_directory_ + "/" + word;
    for (auto slash = path.find('/', path.size() - word.size() + 1);
         slash != std::string::npos && directories_.size() < kMaxRefreshedPaths;
         slash = path.find('/', slash + 1)) {
      directories_.insert(path.substr(0, slash));
    }
    if (entries_.size() < kMaxRefreshedPaths) {
      entries_.insert(path);
    }
  }
}

void PathRefresh::Run() {
  // In this order parents come first.
  directories_.merge(std::exchange(entries_, {}));
  for (const std::string& path : std::exchange(directories_, {})) {
    RefreshPath(path);
  }
}

void RefreshPath(const std::string& path) {
  struct statx unused{};
  ::statx(AT_FDCWD, path.c_str(), AT_STATX_FORCE_SYNC | AT_NO_AUTOMOUNT,
          STATX_BASIC_STATS, &unused);
}

}  // namespace ssi::tasks
