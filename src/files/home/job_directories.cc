#include "files/home/job_directories.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace ssi {

namespace {
constexpr std::chrono::milliseconds kLimit{1000};
}  // namespace

JobDirectories::JobDirectories(Loop& loop, std::vector<std::string> declared,
                               const std::vector<std::string>& static_ones)
    : static_(static_ones), workers_(loop) {
  declared.insert(declared.end(), static_ones.begin(), static_ones.end());
  paths_ = DirectoriesToShare(declared, ReadMounts().value_or(Mounts()));
}

JobDirectories::Asker JobDirectories::Ask(std::function<void(Question)> then) {
  auto asker = std::make_shared<std::function<void(Question)>>(std::move(then));
  auto known = question_.lock();
  if (paths_.empty() || known) {
    (*asker)(std::move(known));
    return asker;
  }
  waiting_.emplace_back(asker);
  if (waiting_.size() == 1) {
    workers_.Run<std::shared_ptr<Result<DirectoryQuestion>>>(
        [paths = paths_, static_paths = static_] {
          return std::make_shared<Result<DirectoryQuestion>>(
              AskForDirectories(paths, kLimit, static_paths));
        },
        [this](const auto& made) { OnQuestion(std::move(*made)); });
  }
  return asker;
}

void JobDirectories::OnQuestion(Result<DirectoryQuestion> made) {
  Question question;
  if (made) {
    for (const auto& path : std::exchange(told_, true)
                                ? std::vector<std::string>()
                                : made->missing) {
      spdlog::warn(
          "{}: no such directory to share; its files are accessed at home",
          path);
    }
    directories_ = made->directories;
    // Removing the marker files can block on their file server.
    question = Question(new DirectoryQuestion(*std::move(made)),
                        [](const DirectoryQuestion* over) {
                          WorkerThreads::Start([over] { delete over; });
                        });
    question_ = question;
  } else {
    spdlog::warn("all file access goes through the home node: {}",
                 made.error().message);
  }
  for (const auto& waits : std::exchange(waiting_, {})) {
    if (auto asker = waits.lock()) {
      (*asker)(question);
    }
  }
}

}  // namespace ssi
