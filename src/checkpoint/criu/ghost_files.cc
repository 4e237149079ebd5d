#include "checkpoint/criu/ghost_files.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <map>

#include <climits>
#include <fmt/format.h>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"

namespace ssi::checkpoint {
namespace {

// Maps the ids in files.img to those of their ghosts.
using GhostIds = std::map<std::uint32_t, std::uint32_t>;

// CRIU's temporary names contain the ghost's id, which starts at 1 in every
// job. The new ids lie above all old ones; the top bit is a flag.
Result<GhostIds> RenumberGhosts(const std::string& images,
                                const std::string& owner) {
  constexpr std::uint32_t kRange = 1U << 29;
  const auto offset = static_cast<std::uint32_t>(
      kRange + std::hash<std::string>{}(owner) % (2UL * kRange));
  const std::string remaps = images + "/remap-fpath.img";
  GhostIds ghosts;
  if (::access(remaps.c_str(), F_OK) != 0) {
    return ghosts;
  }
  std::map<std::string, std::string> renames;
  const auto image_of = [&images](const criu::Remap& remap) {
    return fmt::format("{}/ghost-file-{:x}.img", images, remap.target());
  };
  SSI_TRY(EditImage<criu::Remap>(remaps, [&](criu::Remap& remap) {
    if (remap.type() == criu::Remap::GHOST) {
      const std::string old_image = image_of(remap);
      remap.set_target(remap.target() + offset);
      renames[old_image] = image_of(remap);
      ghosts[remap.file()] = remap.target();
    }
  }));
  for (const auto& [from, to] : renames) {
    if (std::rename(from.c_str(), to.c_str()) != 0) {
      return FailErrno(errno, "rename {}", from);
    }
  }
  return ghosts;
}

// Returns the longest prefix of `path` whose parent is an existing directory.
std::filesystem::path ReachablePrefix(std::filesystem::path path) {
  std::error_code error;
  while (path.has_relative_path() &&
         !std::filesystem::is_directory(path.parent_path(), error)) {
    path = path.parent_path();
  }
  return path;
}

std::string PrivateGhostName(std::uint32_t ghost) {
  return fmt::format(".ssi-deleted-{:x}", ghost);
}

// CRIU would mistake a directory at the old path for its own, and remove it.
// The new path is as deep as the old one, since ".." still works.
std::string PlaceGhostDirectory(const std::filesystem::path& path,
                                std::uint32_t ghost,
                                GhostDirectories& directories) {
  const auto prefix = ReachablePrefix(path);
  auto placed = prefix.parent_path() / PrivateGhostName(ghost);
  placed += path.native().substr(prefix.native().size());
  for (auto at = placed; at != prefix.parent_path(); at = at.parent_path()) {
    directories.push_back(at);
  }
  return placed;
}

// CRIU fills a temporary file in the nearest existing directory, and briefly
// links it to the old path, or to PATH.cr_link if that is taken.
std::string PlaceGhostFile(std::filesystem::path path, std::uint32_t ghost) {
  const auto prefix = ReachablePrefix(path);
  const std::string suffix = fmt::format(".cr.{:x}.ghost", ghost);
  struct stat info {};
  if ((prefix != path && ::lstat(prefix.c_str(), &info) == 0) ||
      path.filename().native().size() + suffix.size() > NAME_MAX) {
    path = prefix.parent_path() / PrivateGhostName(ghost);
  }
  const auto leftover =
      prefix.parent_path() / (path.filename().native() + suffix);
  for (const std::string& link : {path.native(), path.native() + ".cr_link"}) {
    std::error_code error;
    if (std::filesystem::equivalent(link, leftover, error)) {
      ::unlink(link.c_str());
    }
  }
  ::unlink(leftover.c_str());
  return path;
}

}  // namespace

Result<GhostDirectories> PlaceGhosts(const std::string& images,
                                     const std::string& owner) {
  SSI_ASSIGN(const GhostIds ghosts, RenumberGhosts(images, owner));
  GhostDirectories directories;
  if (ghosts.empty()) {
    return directories;
  }
  SSI_TRY(EditImage<criu::FileEntry>(
      images + "/files.img", [&](criu::FileEntry& entry) {
        const auto ghost = ghosts.find(entry.id());
        if (ghost == ghosts.end() || !entry.has_named()) {
          return;
        }
        criu::NamedFile& file = *entry.mutable_named();
        file.set_path(
            S_ISDIR(file.mode())
                ? PlaceGhostDirectory(file.path(), ghost->second, directories)
                : PlaceGhostFile(file.path(), ghost->second));
      }));
  return directories;
}

void RemoveGhostDirectories(const GhostDirectories& directories) {
  for (const auto& directory : directories) {
    ::rmdir(directory.c_str());
  }
}

}  // namespace ssi::checkpoint
