#include "checkpoint/files/renamed_files.h"

#include <fcntl.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <set>
#include <tuple>

#include "base/path_names.h"
#include "base/unique_fd.h"

namespace ssi::checkpoint {

void FindRenames(const Manifest& manifest, const std::vector<FoundFile>& now,
                 std::vector<Difference>& differences) {
  std::map<std::string, Difference*> by_path;
  for (Difference& difference : differences) {
    if (difference.kind != Difference::Kind::kMode) {
      by_path[difference.path] = &difference;
    }
  }
  // Inode numbers are reused, so size and time must match, too.
  using Key = std::tuple<std::uint64_t, std::uint64_t, std::int64_t>;
  std::map<Key, std::set<std::string>> candidates;
  for (const FoundFile& file : now) {
    if (by_path.contains(file.path)) {
      candidates[{file.inode, file.size, file.modified_at}].insert(file.path);
    }
  }
  std::set<std::string> vacated;
  for (const JobFile& then : manifest.files()) {
    const auto missed = by_path.find(then.path());
    auto& paths = candidates[{then.inode(), then.size(), then.modified_at()}];
    if (missed != by_path.end() && !missed->second->can_be_undone &&
        !paths.empty()) {
      missed->second->renamed_to = *paths.begin();
      missed->second->can_be_undone = true;
      vacated.insert(paths.extract(paths.begin()));
    }
  }
  std::erase_if(differences, [&vacated](const Difference& difference) {
    return difference.kind == Difference::Kind::kNew &&
           vacated.contains(difference.path);
  });
  for (Difference& difference : differences) {
    if (vacated.contains(difference.path)) {
      difference.kind = Difference::Kind::kGone;
    }
  }
}

Status ParkRenamed(std::vector<Difference>& differences) {
  std::set<std::string> doomed;
  for (const Difference& one : differences) {
    if (one.other_type != 0 && one.kind != Difference::Kind::kMode) {
      doomed.insert(one.path);
    }
  }
  for (Difference& difference : differences) {
    if (difference.renamed_to.empty()) {
      continue;
    }
    std::string directory = DirectoryOf(difference.renamed_to);
    while (doomed.contains(directory)) {
      directory = DirectoryOf(directory);
    }
    std::string parked = directory + "/ssi-rollback-XXXXXX";
    const UniqueFd reserved(::mkostemp(parked.data(), O_CLOEXEC));
    if (!reserved.valid() ||
        std::rename(difference.renamed_to.c_str(), parked.c_str()) != 0) {
      return FailErrno(errno, "rename {}", difference.renamed_to);
    }
    difference.renamed_to = std::move(parked);
  }
  return {};
}

}  // namespace ssi::checkpoint
