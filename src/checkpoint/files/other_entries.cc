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
  difference.can_be_undone = true;
  return difference;
}

std::vector<Difference> EntriesAmong(const std::vector<Difference>& differences,
                                     Difference::Kind kind) {
  std::vector<Difference> some;
  std::copy_if(differences.begin(), differences.end(), std::back_inserter(some),
               [kind](const auto& difference) {
                 return difference.other_type != 0 && difference.kind == kind;
               });
  std::sort(some.begin(), some.end(),
            [](const auto& a, const auto& b) { return a.path < b.path; });
  return some;
}

Status SetMode(const std::string& path, mode_t mode) {
  return ::chmod(path.c_str(), mode) == 0
             ? Status()
             : FailErrno(errno, "permissions of {}", path);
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
    return FailErrno(errno, "make {}", entry.path());
  }
  // The mask of this process is not the job's.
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
    if (!now.contains(path) && !S_ISSOCK(entry.mode())) {
      differences.push_back(MakeDifference(Difference::Kind::kGone, entry));
    }
  }
  for (const auto& [path, entry] : now) {
    if (!then.contains(path)) {
      differences.push_back(MakeDifference(Difference::Kind::kNew, entry));
    }
  }
  return differences;
}

Status MakeGoneEntries(const Manifest& manifest,
                       const std::vector<Difference>& differences) {
  const auto then = EntriesOf(manifest);
  for (const auto& gone : EntriesAmong(differences, Difference::Kind::kGone)) {
    auto entry = then.find(gone.path);
    if (entry != then.end()) {  // else who calls has made it
      SSI_TRY(MakeMissingFolders(fs::path(gone.path).parent_path()));
      SSI_TRY(MakeEntry(*entry->second));
    }
  }
  return {};
}

Status CloseMadeFolders(const Manifest& manifest,
                        const std::vector<Difference>& differences) {
  const auto then = EntriesOf(manifest);
  for (const auto& gone : EntriesAmong(differences, Difference::Kind::kGone)) {
    auto entry = then.find(gone.path);
    if (entry != then.end() && S_ISDIR(entry->second->mode())) {
      SSI_TRY(SetMode(gone.path, entry->second->mode() & 07777));
    }
  }
  return {};
}

Status RemoveNewEntries(const std::vector<Difference>& differences) {
  auto some = EntriesAmong(differences, Difference::Kind::kNew);
  for (auto at = some.rbegin(); at != some.rend(); ++at) {
    if (std::remove(at->path.c_str()) != 0 && errno != ENOTEMPTY &&
        errno != ENOENT) {
      return FailErrno(errno, "remove {}", at->path);
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
