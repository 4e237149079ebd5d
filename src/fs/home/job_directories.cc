#include "fs/home/job_directories.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include <spdlog/spdlog.h>

#include "fs/shared/mount_directories.h"

namespace ssi {

namespace {
constexpr std::chrono::milliseconds kLimit{1000};
const char* WhyRefused(std::uint64_t state) {
  switch (state) {
    case SeenFile::MISSING:
      return "it is not mounted there";
    case SeenFile::NO_ACCESS:
      return "you may not read it there";
    case SeenFile::NOT_COMPARED:
      return "its file server did not answer in time";
    case SeenFile::AS_NEEDED:
      return "that node may see changes late (use --dfsa-static if there are "
             "none)";
    default:
      return "it is not known to be the same directory there (a copy, an image "
             "or CVMFS does not count; `ssirun --direct` can use those)";
  }
}

}  // namespace

JobDirectories::JobDirectories(Loop& loop, std::vector<std::string> declared,
                               const std::vector<std::string>& static_ones,
                               const std::string& mount_source)
    : static_(static_ones), workers_(loop) {
  declared.insert(declared.end(), static_ones.begin(), static_ones.end());
  const Mounts mounts = ReadMounts().value_or(Mounts());
  paths_ = DirectoriesToShare(declared, mounts);
  mount_point_ = FindMountPoint(mounts, mount_source);
}

JobDirectories::Asker JobDirectories::Ask(std::function<void(Question)> then) {
  auto asker = std::make_shared<std::function<void(Question)>>(std::move(then));
  auto known = question_.lock();
  if ((paths_.empty() && mount_point_.empty()) || known) {
    (*asker)(std::move(known));
    return asker;
  }
  waiting_.emplace_back(asker);
  if (waiting_.size() == 1) {
    workers_.Run<std::shared_ptr<Result<DirectoryQuestion>>>(
        [paths = paths_, static_paths = static_, mount_point = mount_point_] {
          return std::make_shared<Result<DirectoryQuestion>>(
              AskForDirectories(paths, kLimit, static_paths, mount_point));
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

SharedDirectories JobDirectories::Inspect() const {
  return paths_.empty() ? SharedDirectories()
                        : InspectDirectories(paths_, kLimit, static_)
                              .value_or(InspectedDirectories())
                              .directories;
}

void JobDirectories::OnRefused(const std::string& node, std::uint64_t state,
                               std::span<const std::byte> path) {
  const auto directory = std::ranges::find(
      directories_,
      std::string_view(reinterpret_cast<const char*>(path.data()), path.size()),
      &SharedDirectory::path);
  if (directory == directories_.end() ||
      std::ranges::contains(refused_[node], directory->path)) {
    return;
  }
  refused_[node].push_back(directory->path);
  // It is normal that some nodes lack a cluster file system.
  const bool warns =
      directory->is_static && warned_of_.insert(directory->path).second;
  spdlog::log(warns ? spdlog::level::warn : spdlog::level::info,
              "{} accesses {} through the home node: {}", node, directory->path,
              WhyRefused(state));
}

std::span<const std::string> JobDirectories::RefusedBy(
    const std::string& node) const {
  const auto found = refused_.find(node);
  return found == refused_.end() ? std::span<const std::string>()
                                 : found->second;
}

}  // namespace ssi
