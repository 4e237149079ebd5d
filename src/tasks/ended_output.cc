#include "tasks/ended_output.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/files.h"
#include "base/paths.h"
#include "base/unique_fd.h"
#include "checkpoint/undo/log/file_io.h"
#include "proto/task_numbers.h"

namespace ssi::tasks {

namespace {

// The runtime directory is in memory.
constexpr std::uint64_t kMaxEndedBytes = std::uint64_t{64} << 10;
constexpr std::size_t kMaxEndedBatches = 8;

std::string EndedBlockOf(const std::string& runtime, std::int32_t number) {
  return fmt::format("{}/task-output/{}", runtime,
                     number - number % proto::kTaskNumbersPerBatch);
}

OutputAnswer::Part EndOfOutput(const batch::StoredOutput& stored) {
  const std::uint64_t size = stored.end + stored.tail.size();
  const std::uint64_t from =
      std::max(stored.begin, size - std::min(size, kMaxEndedBytes));
  OutputAnswer::Part part;
  if (from < stored.end) {
    part.set_data(undo::ReadPart(stored.path, {from, stored.end - from}));
  }
  *part.mutable_data() += stored.tail.substr(from - std::min(from, stored.end));
  part.set_offset(size - part.data().size());
  return part;
}

}  // namespace

void ClearEndedOutput(std::int32_t first_number) {
  namespace stdfs = std::filesystem;
  const stdfs::path block = EndedBlockOf(RuntimeDir(), first_number);
  std::error_code error;
  stdfs::remove_all(block, error);
  std::multimap<stdfs::file_time_type, stdfs::path> others;
  for (stdfs::directory_iterator at(block.parent_path(), error), end;
       !error && at != end; at.increment(error)) {
    others.emplace(at->last_write_time(error), at->path());
  }
  for (; others.size() > kMaxEndedBatches; others.erase(others.begin())) {
    stdfs::remove_all(others.begin()->second, error);
  }
}

void KeepEndedOutput(std::int32_t number, const batch::TaskResult& result) {
  const std::string block = EndedBlockOf(RuntimeDir(), number);
  if (!CheckPrivateDir(RuntimeDir()) || !MakeMissingDirectories(block)) {
    return;
  }
  OutputAnswer output;
  for (const batch::StoredOutput& stored : result.output) {
    *output.add_parts() = EndOfOutput(stored);
  }
  const std::string bytes = output.SerializeAsString();
  if (const auto file = Open(fmt::format("{}/{}", block, number),
                             O_WRONLY | O_CREAT | O_TRUNC, 0600)) {
    (void)WriteAll(file->get(), bytes.data(), bytes.size());
  }
}

std::optional<OutputAnswer> ReadEndedOutput(std::int32_t number) {
  for (const std::string& runtime : RuntimeDirs()) {
    const auto bytes =
        ReadFile(fmt::format("{}/{}", EndedBlockOf(runtime, number), number));
    if (OutputAnswer output;
        bytes && CheckPrivateDir(runtime) && output.ParseFromString(*bytes)) {
      return output;
    }
  }
  return std::nullopt;
}

}  // namespace ssi::tasks
