#include "checkpoint/undo/rollback/put_back.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <functional>
#include <map>
#include <ranges>

#include <fmt/ranges.h>

#include "base/files.h"
#include "base/path_names.h"
#include "base/paths.h"
#include "base/wording.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/permissions.h"
#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/store/directories.h"
#include "checkpoint/undo/log/file_info.h"

namespace ssi::undo {

namespace {

// Each rollback has a numbered directory. Returns them newest first.
std::vector<std::string> BackupsIn(const std::string& root) {
  auto names = checkpoint::NamesIn(root).value_or(std::vector<std::string>());
  std::ranges::sort(names, std::greater(), [](const std::string& name) {
    return ParseNumber<unsigned>(name).value_or(0);
  });
  for (std::string& name : names) {
    name = fmt::format("{}/{}", root, name);
  }
  return names;
}

Result<std::string> FindBackup(const std::vector<std::string>& backups,
                               const Displaced& item) {
  for (const std::string& backup : backups) {
    const auto info = ReadInfo(backup + item.path());
    if (info && (!item.has_info() || info->size() == item.info().size())) {
      return backup + item.path();
    }
  }
  return Fail(ErrorCode::kGone, "its copy is gone");
}

// The former permissions of these are not known.
Status MakePrivateParents(const std::string& path) {
  const std::string parent = DirectoryOf(path);
  if (::access(parent.c_str(), F_OK) == 0) {
    return {};
  }
  SSI_TRY(MakePrivateParents(parent));
  return MakeMissingDirectories(parent);
}

Status PutBackFile(const std::string& copy, const Displaced& item,
                   checkpoint::RollbackBackup& aside) {
  SSI_TRY(MakePrivateParents(item.path()));
  SSI_TRY(ReadInfo(item.path()) ? aside.Move(item.path()) : Status());
  ::chmod(copy.c_str(), S_IRUSR | S_IWUSR);
  SSI_TRY(checkpoint::CopyFile(copy, item.path(),
                               checkpoint::CopyMethod::kCopied,
                               checkpoint::Durability::kSynced));
  return checkpoint::RestorePermissions(
      item.path(),
      {item.info().mode(), item.info().group(), XattrsIn(item.xattrs())});
}

}  // namespace

Status PutBackMissing(const std::string& store, DisplacedFiles& displaced) {
  constexpr std::size_t kMaxNamed = 20;
  const auto backups = BackupsIn(store + "/rolled-back");
  checkpoint::RollbackBackup aside(store);
  std::map<std::string, std::string> findings;  // by path
  for (const Displaced& item : displaced.Missing()) {
    const auto copy = FindBackup(backups, item);
    if (!item.line().empty()) {
      findings.try_emplace(
          item.path(),
          fmt::format("did not get the line \"{}\" again{}",
                      item.line().substr(0, item.line().size() - 1),
                      copy ? "; the earlier lines are in " + *copy : ""));
    } else if (!item.is_new() || !ReadInfo(item.path())) {
      const Status restored = copy ? PutBackFile(*copy, item, aside)
                                   : std::unexpected(copy.error());
      findings[item.path()] =
          restored ? "has been put back"
                   : "cannot be put back: " + restored.error().message;
    }
  }
  SSI_TRY(displaced.Clear());
  if (findings.empty()) {
    return {};
  }
  std::string text;
  for (const auto& [path, finding] : findings | std::views::take(kMaxNamed)) {
    text += fmt::format("\n  {} {}", path, finding);
  }
  if (findings.size() > kMaxNamed) {
    text += fmt::format("\n  and {} more", findings.size() - kMaxNamed);
  }
  return Fail(ErrorCode::kInvalid,
              "the {}'s results may be incomplete. It went back to a "
              "checkpoint after it had told a server or a shared file of "
              "later work, and has not repeated all of that work:{}",
              JobWord(), text);
}

}  // namespace ssi::undo
