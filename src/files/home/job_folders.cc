#include "files/home/job_folders.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

namespace ssi {

namespace {
constexpr std::chrono::milliseconds kLimit{1000};
}  // namespace

JobFolders::JobFolders(Loop& loop, std::vector<std::string> declared,
                       const std::vector<std::string>& static_ones)
    : static_(static_ones), workers_(loop) {
  declared.insert(declared.end(), static_ones.begin(), static_ones.end());
  paths_ = FoldersToShare(declared, ReadMounts().value_or(Mounts()));
}

JobFolders::Asker JobFolders::Ask(std::function<void(Question)> then) {
  auto asker = std::make_shared<std::function<void(Question)>>(std::move(then));
  auto known = question_.lock();
  if (paths_.empty() || known) {
    (*asker)(std::move(known));
    return asker;
  }
  waiting_.emplace_back(asker);
  if (waiting_.size() == 1) {
    workers_.Run<std::shared_ptr<Result<FolderQuestion>>>(
        [paths = paths_, static_paths = static_] {
          return std::make_shared<Result<FolderQuestion>>(
              AskForFolders(paths, kLimit, static_paths));
        },
        [this](const auto& made) { OnQuestion(std::move(*made)); });
  }
  return asker;
}

void JobFolders::OnQuestion(Result<FolderQuestion> made) {
  Question question;
  if (made) {
    for (const auto& path : std::exchange(told_, true)
                                ? std::vector<std::string>()
                                : made->missing) {
      spdlog::warn("{}: no such folder to share; its files are used at home",
                   path);
    }
    folders_ = made->folders;
    // The end of its marks can take as long as their file server wants.
    question = Question(new FolderQuestion(*std::move(made)),
                        [](const FolderQuestion* over) {
                          WorkerThreads::Start([over] { delete over; });
                        });
    question_ = question;
  } else {
    spdlog::warn("files are only used at home: {}", made.error().message);
  }
  for (const auto& waits : std::exchange(waiting_, {})) {
    if (auto asker = waits.lock()) {
      (*asker)(question);
    }
  }
}

}  // namespace ssi
