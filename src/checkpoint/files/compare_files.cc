#include "checkpoint/files/compare_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/path_names.h"
#include "base/unique_fd.h"
#include "checkpoint/files/directory_contents.h"
#include "checkpoint/files/find_files.h"
#include "checkpoint/files/other_entries.h"
#include "checkpoint/files/renamed_files.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/store/packing.h"

namespace ssi::checkpoint {
namespace {

// Whether the user's file still has the saved contents; there may be more after
// them.
bool IsAsSaved(const Manifest& manifest, const JobFile& file) {
  const StoredFile* stored = FindStored(manifest, file.stored());
  auto fd = Open(file.path(), O_RDONLY | O_NONBLOCK);
  if (stored == nullptr || stored->packing() == StoredFile::ZSTD ||
      stored->packing() == StoredFile::PAGED || !fd) {
    return false;
  }
  auto hash = HashAsStored(fd->get(), file.size(), stored->packing());
  return hash && *hash == stored->sha256();
}

// Returns the watched directories that exist, and adds the others to
// `differences`.
std::vector<std::string> FindWatchedDirectories(
    const Manifest& manifest, std::vector<Difference>& differences) {
  std::vector<std::string> existing;
  for (int i = 0; i < manifest.watched_directories_size(); ++i) {
    const std::string& directory = manifest.watched_directories(i);
    if (::access(directory.c_str(), F_OK) == 0) {
      existing.push_back(directory);
      continue;
    }
    Difference& gone = differences.emplace_back();
    gone.kind = Difference::Kind::kGone;
    gone.path = directory;
    gone.other_type = S_IFDIR;
    gone.mode_then = i < manifest.watched_modes_size()
                         ? manifest.watched_modes(i) & 07777
                         : 0;
    gone.can_be_undone = true;
  }
  return existing;
}

// Resolves differences that have no saved copy, using the store's copies of
// programs, inputs and backups.
void UseKeptCopies(const Store& store, const Manifest& manifest,
                   std::vector<Difference>& differences) {
  std::map<std::string, const KeptProgram*> kept;
  for (const KeptProgram& file : manifest.programs()) {
    kept[file.path()] = &file;
  }
  std::set<std::string> harmless;
  for (Difference& difference : differences) {
    const auto found = kept.find(difference.path);
    if (difference.can_be_undone || found == kept.end()) {
      continue;
    }
    const KeptProgram& file = *found->second;
    const std::string copy = store.programs().PathOf(file);
    const bool has_copy = !file.sha256().empty() && IsUsable(file, copy);
    const FileState state = difference.kind == Difference::Kind::kGone
                                ? FileState::kGone
                                : StateOf(file, file.path());
    // An edited script or a rebuilt program stays: the job resumes with its
    // copy.
    if (state == FileState::kSame ||
        (has_copy && state == FileState::kReplaced &&
         file.use() != KeptProgram::BACKUP)) {
      harmless.insert(file.path());
    } else if (has_copy) {
      difference.kept = copy;
      difference.can_be_undone = true;
      difference.left_out = false;
    }
  }
  std::erase_if(differences, [&harmless](const Difference& one) {
    return harmless.contains(one.path);
  });
}

// A rollback must not touch the checkpoints that it reads from.
void OmitStore(const Store& store, const Manifest& manifest,
               std::vector<Difference>& differences) {
  if (differences.empty()) {
    return;
  }
  const StorePaths paths(store.directory());
  const std::set<std::string> listed = paths.ListedIn(manifest);
  std::erase_if(differences, [&](const Difference& one) {
    return (one.other_type != 0 && one.kind != Difference::Kind::kMode &&
            paths.LeadsThere(one.path)) ||
           std::ranges::any_of(listed, [&one](const std::string& path) {
             return IsInOrBelow(one.path, path);
           });
  });
}

}  // namespace

bool BeginsAsSaved(const Manifest& manifest, const std::string& path) {
  auto its = std::find_if(
      manifest.files().begin(), manifest.files().end(),
      [&path](const JobFile& file) { return file.path() == path; });
  return its != manifest.files().end() && IsAsSaved(manifest, *its);
}

Result<std::vector<Difference>> CompareFiles(const Store& store,
                                             const Manifest& manifest) {
  std::vector<Difference> entries;
  SSI_ASSIGN(auto contents,
             ScanDirectories(FindWatchedDirectories(manifest, entries),
                             store.directory()));
  std::ranges::move(CompareEntries(manifest, contents.others),
                    std::back_inserter(entries));
  // A symbolic link may have replaced a directory; ignore the files behind it.
  std::set<std::string> former_directories;
  for (const Difference& entry : entries) {
    if (S_ISDIR(entry.other_type) &&
        (entry.kind == Difference::Kind::kGone ||
         entry.kind == Difference::Kind::kChanged)) {
      former_directories.insert(entry.path);
    }
  }
  std::vector<FoundFile> now;
  for (const JobFile& file : manifest.files()) {
    if (!contents.files.contains(file.path()) &&
        !former_directories.contains(DirectoryOf(file.path()))) {
      if (auto found = StatRegularFile(file.path())) {
        now.push_back(*std::move(found));
      }
    }
  }
  for (auto& [path, file] : contents.files) {
    now.push_back(std::move(file));
  }
  auto differences = FindDifferences(
      manifest, now,
      [&manifest](const JobFile& file) { return IsAsSaved(manifest, file); });
  FindRenames(manifest, now, differences);
  UseKeptCopies(store, manifest, differences);
  std::ranges::move(entries, std::back_inserter(differences));
  OmitStore(store, manifest, differences);
  return differences;
}

}  // namespace ssi::checkpoint
