#include "fs/away/shared_paths.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include <fmt/format.h>

#include "base/files.h"
#include "base/path_names.h"
#include "fs/shared/file_stat.h"
#include "process/procfs/file_credentials.h"

namespace ssi {

namespace {

bool HasDotDot(const std::string& path) {
  return path == ".." || path.starts_with("../") || path.ends_with("/..") ||
         path.find("/../") != std::string::npos;
}

// Returns the directory's current path.
std::string NameOf(const UniqueFd& directory) {
  return TargetOf(fmt::format("/proc/self/fd/{}", directory.get()));
}

}  // namespace

// ---- resolution -------------------------------------------------------------

std::optional<SharedPaths::Place> SharedPaths::FindFromRoot(
    const std::string& path) const {
  auto root = std::ranges::find_if(roots_, [&path](const Root& one) {
    return one.has_fixed_path && IsInOrBelow(path, one.path);
  });
  if (root == roots_.end()) {
    return std::nullopt;
  }
  std::string rest = path.substr(root->path.size());
  rest.erase(0, rest.find_first_not_of('/'));
  return Place{{root->directory.opened, rest.empty() ? "." : std::move(rest)},
               root->in};
}

std::optional<SharedPaths::Place> SharedPaths::FindFrom(
    const Directory& directory, std::string path) const {
  const auto may_contain = [&directory](const Root& one) {
    return one.directory.mount == directory.mount &&
           one.directory.is_in_mount == directory.is_in_mount;
  };
  auto root = std::ranges::find_if(roots_, may_contain);
  if (root == roots_.end()) {
    return std::nullopt;
  }
  Place place{{directory.opened, std::move(path)}, root->in};
  // The directory may be in any root of that mount.
  place.in.is_static = std::ranges::all_of(roots_, [&](const Root& one) {
    return !may_contain(one) || one.in.is_static;
  });
  return place;
}

std::optional<SharedPaths::Place> SharedPaths::Find(int directory,
                                                    std::string path) const {
  if (!AreKnown() || path.empty()) {
    return std::nullopt;
  }
  if (path[0] == '/') {
    return FindFromRoot(path);
  }
  auto from = directories_.find(directory);
  if (from == directories_.end()) {
    const bool down =
        directory == AT_FDCWD && working_.starts_with('/') && !HasDotDot(path);
    return down ? FindFromRoot((std::filesystem::path(working_) / path)
                                   .lexically_normal()
                                   .native())
                : std::nullopt;
  }
  if (!HasDotDot(path)) {
    return FindFrom(from->second, std::move(path));
  }
  const std::string base_path = NameOf(*from->second.opened);
  auto place = base_path.ends_with(" (deleted)") || from->second.is_in_mount
                   ? std::nullopt
                   : FindFromRoot(base_path + "/" + path);
  if (place) {
    place->at.may_be_stale = true;
  }
  return place;
}

std::optional<SharedPaths::Place> SharedPaths::FindOpen(
    const std::string& path, std::shared_ptr<const UniqueFd> file) const {
  const auto root = std::ranges::find_if(
      roots_, [&path](const Root& one) { return IsInOrBelow(path, one.path); });
  return root == roots_.end() || !AreKnown()
             ? std::nullopt
             : std::optional(Place{{std::move(file), ""}, root->in});
}

Area SharedPaths::AreaOfDirectory(int fd) const {
  const Directory& directory = directories_.at(fd);
  if (directory.is_in_mount) {
    return Area::kMount;
  }
  const bool is_static = std::ranges::any_of(
      roots_, [path = NameOf(*directory.opened)](const Root& root) {
        return root.in.is_static && IsInOrBelow(path, root.path);
      });
  return is_static ? Area::kStatic : Area::kChannel;
}

const SharedPaths::Root* SharedPaths::RootAt(const std::string& path) const {
  const auto root = std::ranges::find(roots_, path, &Root::path);
  return root == roots_.end() ? nullptr : &*root;
}

std::optional<SharedPaths::Place> SharedPaths::FindOpenDirectory(int fd) const {
  auto directory = directories_.find(fd);
  return directory == directories_.end() || !AreKnown()
             ? std::nullopt
             : FindFrom(directory->second, "");
}

// ---- state reported by home -------------------------------------------------

std::optional<std::uint64_t> SharedPaths::BeginQuery(
    const SharedDirectories& directories) {
  if (state_ != State::kUnknown || changes_ != 0 || directories.empty()) {
    return std::nullopt;
  }
  state_ = State::kAsked;
  forgotten_.clear();
  return ++question_;
}

std::optional<SharedPaths::Directory> SharedPaths::Open(
    const SharedDirectories& directories,
    const wire::OpenDirectory& directory) {
  const SharedDirectory* innermost =
      InnermostDirectory(directories, directory.path());
  if (innermost == nullptr) {
    return std::nullopt;
  }
  auto opened = ssi::Open(innermost->LocalPathOf(directory.path()),
                          O_PATH | O_DIRECTORY | O_NOFOLLOW);
  auto look = opened ? StatFile(opened->get())
                     : Result<FileStat>(std::unexpected(opened.error()));
  const SharedDirectory* in =
      look ? FindDirectory(directories, directory.path(), look->mount)
           : nullptr;
  if (in == nullptr || in->InodeAtHome(*look) != directory.inode()) {
    return std::nullopt;
  }
  return Directory{std::make_shared<const UniqueFd>(*std::move(opened)),
                   look->mount, in->IsInMount()};
}

std::optional<SharedPaths::Opened> SharedPaths::Open(
    const SharedDirectories& directories, const wire::Names& names) {
  // In the mount it is this node's credentials that count, also for home.
  const auto status = ReadFile("/proc/self/status");
  const bool has_same_access =
      status && HasSameFileAccess(*status, names.rights());
  Opened opened;
  opened.umask = names.umask();
  opened.working = names.working();
  for (const auto& there : names.roots()) {
    for (const SharedDirectory& here : directories) {
      const bool is_static =
          there.is_static() || (there.read_only() && here.read_only);
      const bool is_usable =
          here.IsInMount() ? DirectoryOf(here.mount_prefix) == there.path()
                           : has_same_access && here.path == there.path() &&
                                 (!here.shows_late || is_static);
      auto directory = is_usable ? ssi::Open(here.LocalPathOf(here.path),
                                             O_PATH | O_DIRECTORY)
                                 : Fail(ErrorCode::kUnsupported, "");
      if (directory) {
        opened.roots.push_back(
            {here.path,
             {std::make_shared<const UniqueFd>(*std::move(directory)),
              here.mount, here.IsInMount()},
             {here.device, there.device(), there.mount(), here.waits,
              here.shows_late || names.lookups_only(), is_static,
              names.hides_other_ids(), here.mount_prefix, here.view()},
             there.has_fixed_path()});
      }
    }
  }
  for (const auto& directory : names.directories()) {
    if (auto here = Open(directories, directory)) {
      opened.directories.emplace(directory.number(), *std::move(here));
    }
  }
  return opened.roots.empty() ? std::nullopt : std::optional(std::move(opened));
}

void SharedPaths::Learn(std::uint64_t question, std::optional<Opened> opened) {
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
  for (auto& [fd, directory] : opened->directories) {
    const bool over =
        std::ranges::any_of(forgotten_, [at = fd](const auto& range) {
          return range.first <= at && at <= range.second;
        });
    if (!over) {
      directories_.emplace(fd, std::move(directory));
    }
  }
}

void SharedPaths::Add(const wire::OpenDirectory& directory,
                      std::optional<Directory> opened) {
  auto awaited = awaited_.find(directory.number());
  if (awaited == awaited_.end() || awaited->second != directory.inode()) {
    return;
  }
  awaited_.erase(awaited);
  if (opened) {
    directories_[directory.number()] = *std::move(opened);
  }
}

// ---- calls of the guest -----------------------------------------------------

void SharedPaths::BeginChange() {
  ++changes_;
  if (state_ != State::kOfHome) {
    state_ = State::kUnknown;
  }
  directories_.erase(AT_FDCWD);
  working_.clear();
}

void SharedPaths::EndChange() {
  --changes_;
  if (state_ == State::kOfHome) {
    state_ = State::kUnknown;
  }
}

SharedPaths SharedPaths::ForChild() const {
  if (!AreKnown()) {
    return {};
  }
  SharedPaths same = *this;
  same.awaited_.clear();
  return same;
}

void SharedPaths::Forget(int first, int last) {
  directories_.erase(directories_.lower_bound(first),
                     directories_.upper_bound(last));
  awaited_.erase(awaited_.lower_bound(first), awaited_.upper_bound(last));
  if (state_ == State::kAsked) {
    forgotten_.emplace_back(first, last);
  }
}

void SharedPaths::Copy(int fd, int copy) {
  if (auto directory = directories_.find(fd); directory != directories_.end()) {
    const Directory same = directory->second;
    directories_[copy] = same;
  }
}

}  // namespace ssi
