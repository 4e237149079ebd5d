#include "checkpoint/files/shown_programs.h"

#include <fcntl.h>
#include <unistd.h>

#include "fs/file_hash.h"

namespace ssi::checkpoint {

namespace {

bool IsKept(const KeptProgram& program) {
  return !program.sha256().empty();
}

enum class Now : std::uint8_t { kSame, kOther, kGone };

Now LookAgain(const KeptProgram& program) {
  auto fd = Open(program.path(), O_RDONLY);
  auto identity = fd ? IdentifyFile(fd->get()) : std::unexpected(fd.error());
  if (!identity) {
    return ::access(program.path().c_str(), F_OK) == 0 ? Now::kOther
                                                       : Now::kGone;
  }
  if (identity->size != program.size()) {
    return Now::kOther;
  }
  if (!IsKept(program)) {
    return identity->mtime_ns == program.modified_at() ? Now::kSame
                                                       : Now::kOther;
  }
  auto hash = Sha256OfFile(fd->get(), identity->size);
  return hash && *hash == program.sha256() ? Now::kSame : Now::kOther;
}

}  // namespace

std::vector<std::string> ChangedData(const Manifest& manifest) {
  std::vector<std::string> reasons;
  for (const auto& data : manifest.programs()) {
    const Now now = IsKept(data) ? Now::kSame : LookAgain(data);
    if (now != Now::kSame) {
      reasons.push_back(fmt::format(
          "{}, which the job reads as memory, {}, and is too large to be in "
          "the checkpoint",
          data.path(), now == Now::kGone ? "is gone" : "has changed since"));
    }
  }
  return reasons;
}

std::vector<std::string> MissingPrograms(const Manifest& manifest) {
  std::vector<std::string> missing;
  for (const auto& program : manifest.programs()) {
    if (IsKept(program) && LookAgain(program) != Now::kSame) {
      missing.push_back(program.sha256());
    }
  }
  return missing;
}

Result<std::vector<GivenFile>> ShowPrograms(Store& store,
                                            const Manifest& manifest,
                                            JobPlace& place) {
  std::vector<GivenFile> given;
  for (const auto& program : manifest.programs()) {
    const Now now = IsKept(program) ? LookAgain(program) : Now::kSame;
    const std::string kept = store.programs().PathOf(program);
    if (now == Now::kGone) {
      SSI_ASSIGN(UniqueFd fd, Open(kept, O_RDONLY));
      given.push_back({program.path(), std::move(fd)});
    } else if (now == Now::kOther) {
      SSI_TRY(place.Show(kept, program.path()));
    }
  }
  return given;
}

}  // namespace ssi::checkpoint
