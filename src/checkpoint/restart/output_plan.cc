#include "checkpoint/restart/output_plan.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "base/path_names.h"
#include "base/shell_quote.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/rollback_backup.h"
#include "checkpoint/files/saved_outputs.h"
#include "fs/shared/file_hash.h"
#include "fs/shared/file_stat.h"

namespace ssi {
namespace {

std::uint64_t CurrentSizeOf(const checkpoint::Stream& stream) {
  return StatFile(stream.path()).value_or(FileStat()).size;
}

Result<std::string> HashOfStart(const std::string& path, std::uint64_t size) {
  SSI_ASSIGN(const UniqueFd file, Open(path, O_RDONLY | O_NONBLOCK));
  return Sha256OfFile(file.get(), size);
}

Status Refill(const checkpoint::Stream& stream, const std::string& copy,
              checkpoint::RollbackBackup& aside) {
  constexpr auto kSynced = checkpoint::Durability::kSynced;
  const std::string& path = stream.path();
  const std::uint64_t size = CurrentSizeOf(stream);
  const std::uint64_t saved = SavedSizeOf(stream);
  std::error_code unused;  // the open below reports failures
  std::filesystem::create_directories(DirectoryOf(path), unused);
  // The mode of a lost file is not known, and may have been private.
  SSI_TRY(Open(path, O_WRONLY | O_CREAT, 0600));
  SSI_ASSIGN(const std::string start, HashOfStart(copy, std::min(size, saved)));
  if (size == 0 ||
      (size < saved && HashOfStart(path, size).value_or("") == start)) {
    return AppendPart(copy, size, saved, path, kSynced);
  }
  SSI_TRY(aside.CopyPart(path, 0, size));
  SSI_TRY(Open(path, O_WRONLY | O_TRUNC));
  SSI_TRY(AppendPart(copy, 0, saved, path, kSynced));
  return AppendPart(aside.directory() + path, 0, size, path, kSynced);
}

}  // namespace

Result<OutputPlan> PlanOutputs(const checkpoint::Manifest& manifest,
                               const FilePlan& files,
                               const checkpoint::OtherWriters& others) {
  OutputPlan plan;
  const auto restored = files.Restored();
  for (const checkpoint::Stream& stream : ResumedOutputs(manifest)) {
    const std::string& path = stream.path();
    if (restored.contains(path)) {
      continue;
    }
    const std::uint64_t size = CurrentSizeOf(stream);
    const bool is_busy = size > 0 && others.NonAncestorsWriteTo(path);
    if (size > 0 && size != SavedSizeOf(stream) && !is_busy &&
        ::access(path.c_str(), R_OK) != 0) {
      return Fail(
          ErrorCode::kDenied,
          "{} has changed since the checkpoint and cannot be read for a "
          "backup: `chmod u+r {}`, or redirect the output to another file",
          path, ShellQuote(path));
    }
    if (!HasLostOutput(stream)) {
      continue;
    }
    const std::string loss = fmt::format(
        "{} no longer begins with the {} bytes that it had at the checkpoint",
        path, SavedSizeOf(stream));
    if (FindSavedOutput(manifest, stream) != nullptr && !is_busy &&
        (size == 0 || !files.accepts_changes)) {
      plan.refilled.push_back(stream);
      plan.notices.push_back(loss + ": restoring them");
    } else if (files.accepts_changes || stream.fd() == STDERR_FILENO) {
      plan.notices.push_back(loss + "; the job continues without them");
    } else {
      return Fail(ErrorCode::kInvalid,
                  "{}, and {}: put them back, or add --as-is to continue "
                  "without them. Slurm empties a requeued job's output unless "
                  "it has --open-mode=append",
                  loss,
                  is_busy ? "other programs write to it"
                          : "the checkpoint has no copy");
    }
  }
  return plan;
}

Status ApplyOutputPlan(const OutputPlan& plan, const checkpoint::Store& store,
                       unsigned number, const checkpoint::Manifest& manifest,
                       const NoticePrinter& say) {
  std::ranges::for_each(plan.notices, say);
  checkpoint::RollbackBackup aside(store.directory());
  for (const checkpoint::Stream& stream : plan.refilled) {
    SSI_TRY(Refill(
        stream,
        store.PathOf(number) + "/" + FindSavedOutput(manifest, stream)->path(),
        aside));
  }
  return {};
}

}  // namespace ssi
