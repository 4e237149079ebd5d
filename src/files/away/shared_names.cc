#include "files/away/shared_names.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/files.h"
#include "fs/look_at_file.h"
#include "fs/same_file.h"
#include "process/file_rights.h"

namespace ssi {

namespace {

bool GoesUp(const std::string& path) {
  return path == ".." || path.starts_with("../") || path.ends_with("/..") ||
         path.find("/../") != std::string::npos;
}

// As it is called by now.
std::string NameOf(const UniqueFd& folder) {
  return TargetOf(fmt::format("/proc/self/fd/{}", folder.get()));
}

}  // namespace

// ---- finding ----------------------------------------------------------------

std::optional<SharedNames::Place> SharedNames::FindFromRoot(
    const std::string& path) const {
  auto root = std::ranges::find_if(roots_, [&path](const Root& one) {
    return one.has_fixed_path && IsInOrBelow(path, one.path);
  });
  if (root == roots_.end()) {
    return std::nullopt;
  }
  std::string rest = path.substr(root->path.size());
  rest.erase(0, rest.find_first_not_of('/'));
  return Place{{root->folder.opened, rest.empty() ? "." : std::move(rest)},
               root->in};
}

std::optional<SharedNames::Place> SharedNames::FindFrom(
    const Folder& folder, std::string path) const {
  auto root = std::ranges::find_if(roots_, [&folder](const Root& one) {
    return one.folder.mount == folder.mount;
  });
  return root == roots_.end()
             ? std::nullopt
             : std::optional(Place{{folder.opened, std::move(path)}, root->in});
}

std::optional<SharedNames::Place> SharedNames::Find(int folder,
                                                    std::string path) const {
  if (!AreKnown() || path.empty()) {
    return std::nullopt;
  }
  if (path[0] == '/') {
    return FindFromRoot(path);
  }
  auto from = folders_.find(folder);
  if (from == folders_.end()) {
    const bool down =
        folder == AT_FDCWD && working_.starts_with('/') && !GoesUp(path);
    return down ? FindFromRoot((std::filesystem::path(working_) / path)
                                   .lexically_normal()
                                   .native())
                : std::nullopt;
  }
  if (!GoesUp(path)) {
    return FindFrom(from->second, std::move(path));
  }
  const std::string name = NameOf(*from->second.opened);
  auto place = name.ends_with(" (deleted)") ? std::nullopt
                                            : FindFromRoot(name + "/" + path);
  if (place) {
    place->at.may_be_old = true;
  }
  return place;
}

std::optional<SharedNames::Place> SharedNames::FindOpen(
    const std::string& path, std::shared_ptr<const UniqueFd> file) const {
  const auto root = std::ranges::find_if(
      roots_, [&path](const Root& one) { return IsInOrBelow(path, one.path); });
  return root == roots_.end() || !AreKnown()
             ? std::nullopt
             : std::optional(Place{{std::move(file), ""}, root->in});
}

bool SharedNames::IsWorkingFolderStatic() const {
  const auto working = folders_.find(AT_FDCWD);
  return working != folders_.end() &&
         std::ranges::any_of(roots_, [path = NameOf(*working->second.opened)](
                                         const Root& root) {
           return root.in.is_static && IsInOrBelow(path, root.path);
         });
}

const SharedNames::Root* SharedNames::RootAt(const std::string& path) const {
  const auto root = std::ranges::find(roots_, path, &Root::path);
  return root == roots_.end() ? nullptr : &*root;
}

std::optional<SharedNames::Place> SharedNames::FindOpenFolder(
    int number) const {
  auto folder = folders_.find(number);
  return folder == folders_.end() || !AreKnown() ? std::nullopt
                                                 : FindFrom(folder->second, "");
}

// ---- what home says ---------------------------------------------------------

std::optional<std::uint64_t> SharedNames::WantsToAsk(
    const SharedFolders& folders) {
  if (state_ != State::kUnknown || changes_ != 0 || folders.empty()) {
    return std::nullopt;
  }
  state_ = State::kAsked;
  forgotten_.clear();
  return ++question_;
}

std::optional<SharedNames::Folder> SharedNames::Open(
    const SharedFolders& folders, const wire::OpenFolder& folder) {
  if (!MayBeShared(folders, folder.path())) {
    return std::nullopt;
  }
  auto opened = ssi::Open(folder.path(), O_PATH | O_DIRECTORY | O_NOFOLLOW);
  auto look = opened ? LookAtFile(opened->get())
                     : Result<FileLook>(std::unexpected(opened.error()));
  const SharedFolder* in =
      look ? FindFolder(folders, folder.path(), look->mount) : nullptr;
  if (in == nullptr || look->inode != folder.inode()) {
    return std::nullopt;
  }
  return Folder{std::make_shared<const UniqueFd>(*std::move(opened)),
                look->mount};
}

std::optional<SharedNames::Opened> SharedNames::Open(
    const SharedFolders& folders, const wire::Names& names) {
  const auto status = ReadFile("/proc/self/status");
  if (!status || !MayDoSame(*status, names.rights())) {
    return std::nullopt;
  }
  Opened opened;
  opened.umask = names.umask();
  opened.working = names.working();
  for (const auto& there : names.roots()) {
    auto here = std::ranges::find_if(folders, [&there](const auto& folder) {
      const bool is_static =
          there.is_static() || (there.read_only() && folder.read_only);
      return folder.path == there.path() && (!folder.shows_late || is_static);
    });
    auto folder = here == folders.end()
                      ? Result<UniqueFd>(Fail(ErrorCode::kUnsupported, ""))
                      : ssi::Open(here->path, O_PATH | O_DIRECTORY);
    if (folder) {
      opened.roots.push_back(
          {here->path,
           {std::make_shared<const UniqueFd>(*std::move(folder)), here->mount},
           {here->device, there.device(), there.mount(), here->waits,
            here->shows_late,
            there.is_static() || (there.read_only() && here->read_only)},
           there.has_fixed_path()});
    }
  }
  for (const auto& folder : names.folders()) {
    if (auto here = Open(folders, folder)) {
      opened.folders.emplace(folder.number(), *std::move(here));
    }
  }
  return opened.roots.empty() ? std::nullopt : std::optional(std::move(opened));
}

void SharedNames::Learn(std::uint64_t question, std::optional<Opened> opened) {
  if (state_ != State::kAsked || question != question_) {
    return;  // something has changed meanwhile
  }
  if (!opened) {
    state_ = State::kOfHome;
    return;
  }
  state_ = State::kKnown;
  roots_ = std::move(opened->roots);
  umask_ = opened->umask;
  working_ = std::move(opened->working);
  for (auto& [number, folder] : opened->folders) {
    const bool over =
        std::ranges::any_of(forgotten_, [at = number](const auto& range) {
          return range.first <= at && at <= range.second;
        });
    if (!over) {
      folders_.emplace(number, std::move(folder));
    }
  }
}

void SharedNames::Add(const wire::OpenFolder& folder,
                      std::optional<Folder> opened) {
  auto awaited = awaited_.find(folder.number());
  if (awaited == awaited_.end() || awaited->second != folder.inode()) {
    return;
  }
  awaited_.erase(awaited);
  if (opened) {
    folders_[folder.number()] = *std::move(opened);
  }
}

// ---- what the guest does ----------------------------------------------------

void SharedNames::BeginChange() {
  ++changes_;
  if (state_ != State::kOfHome) {
    state_ = State::kUnknown;
  }
  folders_.erase(AT_FDCWD);
  working_.clear();
}

void SharedNames::EndChange() {
  --changes_;
  if (state_ == State::kOfHome) {
    state_ = State::kUnknown;
  }
}

SharedNames SharedNames::ForChild() const {
  if (!AreKnown()) {
    return {};
  }
  SharedNames same = *this;
  same.awaited_.clear();
  return same;
}

void SharedNames::Forget(int first, int last) {
  folders_.erase(folders_.lower_bound(first), folders_.upper_bound(last));
  awaited_.erase(awaited_.lower_bound(first), awaited_.upper_bound(last));
  if (state_ == State::kAsked) {
    forgotten_.emplace_back(first, last);
  }
}

void SharedNames::Copy(int number, int copy) {
  if (auto folder = folders_.find(number); folder != folders_.end()) {
    const Folder same = folder->second;
    folders_[copy] = same;
  }
}

}  // namespace ssi
