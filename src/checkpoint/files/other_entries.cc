#include "checkpoint/files/other_entries.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <map>

#include "base/paths.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

Difference MakeDifference(Difference::Kind kind, const OtherEntry& entry) {
  Difference difference;
  difference.kind = kind;
  difference.path = entry.path();
  difference.other_type = entry.mode() & S_IFMT;
  difference.mode_then = entry.mode() & 07777;
  difference.can_be_undone = true;
  return difference;
}

// Parents first.
std::vector<Difference> EntriesAmong(
    const std::vector<Difference>& differences) {
  std::vector<Difference> some;
  std::ranges::copy_if(
      differences, std::back_inserter(some),
      [](const Difference& one) { return one.other_type != 0; });
  std::ranges::sort(some, {}, &Difference::path);
  return some;
}

Status SetMode(const std::string& path, mode_t mode) {
  return ::chmod(path.c_str(), mode) == 0 ? Status()
                                          : FailErrno(errno, "chmod {}", path);
}

std::map<std::string, const OtherEntry*> EntriesOf(const Manifest& manifest) {
  std::map<std::string, const OtherEntry*> entries;
  for (const auto& entry : manifest.others()) {
    entries.emplace(entry.path(), &entry);
  }
  return entries;
}

Status MakeEntry(const OtherEntry& entry) {
  const char* path = entry.path().c_str();
  const mode_t mode = entry.mode() & 07777;
  int made = 0;
  if (S_ISDIR(entry.mode())) {
    made = ::mkdir(path, mode);
  } else if (S_ISLNK(entry.mode())) {
    made = ::symlink(entry.target().c_str(), path);
  } else if (S_ISFIFO(entry.mode())) {
    made = ::mkfifo(path, mode);
  } else {
    return {};
  }
  if (made != 0 && errno != EEXIST) {
    return FailErrno(errno, "create {}", entry.path());
  }
  // This process's umask may differ from the job's.
  return S_ISLNK(entry.mode())
             ? Status()
             : SetMode(entry.path(),
                       S_ISDIR(entry.mode()) ? mode | S_IRWXU : mode);
}

}  // namespace

std::vector<Difference> CompareEntries(
    const Manifest& manifest, const std::map<std::string, OtherEntry>& now) {
  std::vector<Difference> differences;
  if (!manifest.knows_others()) {
    return differences;
  }
  std::map<std::string, OtherEntry> then;
  for (const auto& entry : manifest.others()) {
    then.emplace(entry.path(), entry);
  }
  for (const auto& [path, entry] : then) {
    const auto found = now.find(path);
    if (found == now.end()) {
      if (!S_ISSOCK(entry.mode())) {
        differences.push_back(MakeDifference(Difference::Kind::kGone, entry));
      }
    } else if ((found->second.mode() & S_IFMT) != (entry.mode() & S_IFMT) ||
               found->second.target() != entry.target()) {
      differences.push_back(MakeDifference(Difference::Kind::kChanged, entry));
    } else if (found->second.mode() != entry.mode()) {
      differences.push_back(MakeDifference(Difference::Kind::kMode, entry));
    }
  }
  for (const auto& [path, entry] : now) {
    if (!then.contains(path)) {
      differences.push_back(MakeDifference(Difference::Kind::kNew, entry));
    }
  }
  return differences;
}

Status RecreateEntries(const Manifest& manifest,
                       const std::vector<Difference>& differences) {
  const auto then = EntriesOf(manifest);
  for (const auto& gone : EntriesAmong(differences)) {
    if (gone.kind == Difference::Kind::kGone ||
        gone.kind == Difference::Kind::kChanged) {
      // The watched directories themselves are not among the entries.
      const auto entry = then.find(gone.path);
      SSI_TRY(MakeMissingDirectories(fs::path(gone.path).parent_path()));
      SSI_TRY(entry != then.end() ? MakeEntry(*entry->second)
                                  : MakeMissingDirectories(gone.path));
    }
  }
  return {};
}

Status RestoreEntryModes(const std::vector<Difference>& differences) {
  const auto entries = EntriesAmong(differences);
  for (auto at = entries.rbegin(); at != entries.rend(); ++at) {
    // Older checkpoints lack the modes of the watched directories.
    if (at->kind != Difference::Kind::kNew && at->mode_then != 0 &&
        (S_ISDIR(at->other_type) || S_ISFIFO(at->other_type))) {
      SSI_TRY(SetMode(at->path, at->mode_then));
    }
  }
  return {};
}

Status RemoveEntries(const std::vector<Difference>& differences,
                     Difference::Kind kind) {
  const auto some = EntriesAmong(differences);
  for (auto at = some.rbegin(); at != some.rend(); ++at) {
    if (at->kind == kind && std::remove(at->path.c_str()) != 0 &&
        errno != ENOTEMPTY && errno != ENOENT) {
      return FailErrno(errno, "remove {}", at->path);
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
