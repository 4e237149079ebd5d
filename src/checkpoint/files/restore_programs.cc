#include "checkpoint/files/restore_programs.h"

#include <fcntl.h>
#include <unistd.h>

#include <fmt/format.h>

#include "base/unique_fd.h"
#include "base/wording.h"
#include "checkpoint/files/find_files.h"
#include "fs/shared/file_hash.h"

namespace ssi::checkpoint {
namespace {

bool IsKept(const KeptProgram& file) {
  return !file.sha256().empty();
}

// The relay opens standard input.
bool IsOpenedByCriu(const KeptProgram& file) {
  return file.use() == KeptProgram::MAPPED || file.use() == KeptProgram::READ;
}

}  // namespace

FileState StateOf(const KeptProgram& file, const std::string& path) {
  const auto fd = Open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY);
  const auto now = fd ? IdentifyFile(fd->get()) : std::unexpected(fd.error());
  if (!now) {
    return StatRegularFile(path) ? FileState::kReplaced : FileState::kGone;
  }
  // Inode numbers are reused at once.
  const bool is_same_file =
      now->inode == file.inode() && BirthTime(path) == file.born_at();
  const bool is_same_size = now->size == file.size();
  const std::string& hash =
      IsKept(file) ? file.sha256() : file.checked_sha256();
  if (is_same_size && now->mtime_ns == file.modified_at() &&
      (hash.empty() || (is_same_file && now->ctime_ns == file.changed_at()))) {
    return FileState::kSame;
  }
  if (!hash.empty() && (is_same_size || is_same_file) &&
      Sha256OfFile(fd->get(), file.size()).value_or("") == hash) {
    return is_same_size ? FileState::kSame : FileState::kGrown;
  }
  return is_same_file ? FileState::kModified : FileState::kReplaced;
}

bool IsUsable(const KeptProgram& file, const std::string& path) {
  const FileState state = StateOf(file, path);
  return state == FileState::kSame ||
         (state == FileState::kGrown && file.use() != KeptProgram::MAPPED);
}

std::vector<std::string> ChangedData(const Store& store,
                                     const Manifest& manifest,
                                     const std::set<std::string>& restored,
                                     bool accepts_changes) {
  std::vector<std::string> reasons;
  for (const KeptProgram& file : manifest.programs()) {
    if (!IsOpenedByCriu(file) || restored.contains(file.path()) ||
        IsUsable(file, file.path()) ||
        (IsKept(file) && IsUsable(file, store.programs().PathOf(file)))) {
      continue;
    }
    const bool is_gone = ::access(file.path().c_str(), R_OK) != 0;
    const bool is_acceptable =
        !is_gone && !IsKept(file) && manifest.knows_inputs();
    if (!is_acceptable || !accepts_changes) {
      reasons.push_back(fmt::format(
          "{}, which the {} is reading, {}, and {}: put it back{}", file.path(),
          JobWord(), is_gone ? "is gone" : "has changed",
          IsKept(file) ? "its copy in the checkpoint is damaged"
                       : "is too large to be in the checkpoint",
          is_acceptable ? AdviceFor(Remedy::kAcceptFiles) : ""));
    }
  }
  return reasons;
}

std::vector<std::string> MissingPrograms(const Manifest& manifest) {
  std::vector<std::string> missing;
  for (const auto& program : manifest.programs()) {
    if (IsKept(program) && !IsUsable(program, program.path())) {
      missing.push_back(program.sha256());
    }
  }
  return missing;
}

std::map<std::string, std::string> SubstitutePrograms(
    const Store& store, const Manifest& manifest) {
  std::map<std::string, std::string> substitutes;
  for (const KeptProgram& file : manifest.programs()) {
    if (IsOpenedByCriu(file) && IsKept(file) && !IsUsable(file, file.path())) {
      substitutes[file.path()] = store.programs().PathOf(file);
    }
  }
  return substitutes;
}

}  // namespace ssi::checkpoint
