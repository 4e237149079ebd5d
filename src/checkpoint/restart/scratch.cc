#include "checkpoint/restart/scratch.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <set>

#include "base/path_names.h"
#include "base/paths.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/restart/job_directory.h"
#include "fs/shared/file_stat.h"

namespace ssi {
namespace {

template <typename Visit>
void VisitPaths(checkpoint::Manifest& manifest, Visit visit) {
  visit(*manifest.mutable_working_directory());
  visit(*manifest.mutable_temporary_directory());
  for (std::string& directory : *manifest.mutable_watched_directories()) {
    visit(directory);
  }
  auto visit_all = [&visit](auto* entries) {
    for (auto& entry : *entries) {
      visit(*entry.mutable_path());
    }
  };
  visit_all(manifest.mutable_programs());
  visit_all(manifest.mutable_files());
  visit_all(manifest.mutable_others());
  visit_all(manifest.mutable_open_paths());
  visit_all(manifest.mutable_streams());
}

}  // namespace

std::string Rebased(const std::string& path, const std::string& from,
                    const std::string& to) {
  return !from.empty() && IsInOrBelow(path, from)
             ? to + path.substr(from.size())
             : path;
}

Result<std::optional<checkpoint::Graft>> FindScratch(
    const checkpoint::Manifest& manifest, const std::string& checkpoints) {
  const std::filesystem::path temporary =
      std::filesystem::path(manifest.temporary_directory()).lexically_normal();
  if (temporary.empty() || checkpoint::CanBeWritten(temporary)) {
    return std::nullopt;
  }
  checkpoint::Graft graft;
  graft.path = temporary.parent_path();
  graft.source = JobDirectory::Parent();
  // The old directory may have been private to the job, whereas /tmp is shared.
  const auto look = StatFile(graft.source);
  if (!look || look->owner != ::geteuid() || (look->mode & S_ISVTX) != 0) {
    graft.source += "/scratch-of-" + temporary.filename().native();
    SSI_TRY(MakeMissingDirectories(graft.source));
    SSI_TRY(CheckPrivateDir(graft.source));
  }
  graft.staging = Rebased(temporary, graft.path, graft.source);
  graft.needed = {graft.source, checkpoints};
  checkpoint::Manifest paths = manifest;
  VisitPaths(paths, [&graft](const std::string& path) {
    graft.needed.push_back(path);
  });
  return graft;
}

checkpoint::Manifest WithRealPaths(checkpoint::Manifest manifest,
                                   const checkpoint::Graft& scratch) {
  // The previous relay opened the standard streams by its own real paths.
  const std::string& last = manifest.settings().scratch();
  const bool last_is_gone = ::access(last.c_str(), F_OK) != 0;
  VisitPaths(manifest, [&](std::string& path) {
    path = Rebased(last_is_gone ? Rebased(path, last, scratch.path) : path,
                   scratch.path, scratch.source);
  });
  std::set<std::string> seen;
  auto& files = *manifest.mutable_files();
  files.erase(std::remove_if(files.begin(), files.end(),
                             [&seen](const auto& file) {
                               return !seen.insert(file.path()).second;
                             }),
              files.end());
  return manifest;
}

}  // namespace ssi
