#include "slurm/workers/pool_file.h"

#include <algorithm>
#include <filesystem>

#include <google/protobuf/text_format.h>

#include "base/files.h"
#include "base/paths.h"
#include "proto/protobuf_versions.h"

namespace ssi::workers {

namespace {

constexpr std::string_view kPoolHeader = "ssi pool 1\n";
constexpr std::string_view kPoolTrailer = "# end\n";

std::vector<std::string> SubmitVariables(const Settings& settings) {
  std::vector<std::string> variables;
  for (const auto& entry : settings.environment()) {
    if (entry.starts_with("SBATCH_")) {
      variables.push_back(entry);
    }
  }
  std::ranges::sort(variables);
  return variables;
}

}  // namespace

std::string FormatPool(const PoolRecord& record) {
  std::string text;
  (void)google::protobuf::TextFormat::PrintToString(record, &text);
  return fmt::format("{}{}{}", kPoolHeader, text, kPoolTrailer);
}

Result<PoolRecord> ParsePool(std::string_view text) {
  if (text.starts_with("ssi pool ") && !text.starts_with(kPoolHeader)) {
    return Fail(ErrorCode::kUnsupported, "a later release of ssi wrote it");
  }
  [[maybe_unused]] const proto::LogSilencer silence;
  google::protobuf::TextFormat::Parser parser;
  parser.AllowUnknownField(true);
  PoolRecord record;
  // The tag names a directory that is deleted with the pool.
  if (!text.starts_with(kPoolHeader) || !text.ends_with(kPoolTrailer) ||
      !parser.ParseFromString(std::string(text.substr(kPoolHeader.size())),
                              &record) ||
      !ParseNumber<std::uint64_t>(record.tag(), 16) ||
      !record.settings().directory().starts_with('/')) {
    return Fail(ErrorCode::kInvalid,
                "it is damaged: cancel the pool's jobs, and delete the file");
  }
  return record;
}

Result<PoolRecord> ReadPool(const std::string& path) {
  SSI_ASSIGN(const std::string text, ReadFile(path));
  return ParsePool(text);
}

Status WritePool(const std::string& directory, const PoolRecord& record) {
  SSI_TRY(MakeMissingDirectories(directory));
  return WriteFileAtomically(PoolPath(directory, record.tag()),
                             FormatPool(record), 0600);
}

std::string PoolLeasePath(const std::string& directory,
                          const std::string& tag) {
  return fmt::format("{}/{}.owner", directory, tag);
}

std::string PoolPath(const std::string& directory, const std::string& tag) {
  return fmt::format("{}/{}.pool", directory, tag);
}

static void AddPoolsIn(const std::string& directory, StoredPools& stored) {
  std::error_code failed;
  for (std::filesystem::directory_iterator at(directory, failed), end;
       !failed && at != end; at.increment(failed)) {
    // A pool supplies commands, and others may write to a scratch directory.
    if (at->path().extension() != ".pool") {
      continue;
    }
    if (const Status trusted = CheckTrusted(at->path()); !trusted) {
      if (trusted.error().code == ErrorCode::kInvalid) {
        stored.errors.push_back(trusted.error().message);
      }
      continue;
    }
    auto record = ReadPool(at->path());
    // Not a user's copy.
    if (record && at->path().stem() == record->tag() &&
        stored.directories.emplace(record->tag(), directory).second) {
      stored.pools.push_back(*std::move(record));
    } else if (!record && record.error().sys_errno != ENOENT) {
      stored.errors.push_back(
          record.error().WithContext(at->path().native()).message);
    }
  }
}

StoredPools LoadPools(const std::vector<std::string>& state_dirs) {
  StoredPools stored;
  for (const std::string& state : state_dirs) {
    AddPoolsIn(PoolsDirectory(state), stored);
  }
  std::ranges::sort(stored.pools, {}, &PoolRecord::added_at);
  return stored;
}

bool HaveSameJobs(const Settings& one, const Settings& other) {
  return one.system() == other.system() &&
         std::ranges::equal(one.options(), other.options()) &&
         SubmitVariables(one) == SubmitVariables(other);
}

bool NamesPool(const Settings& added, const Settings& existing) {
  return added.name().empty() ? HaveSameJobs(added, existing)
                              : added.name() == existing.name();
}

}  // namespace ssi::workers
