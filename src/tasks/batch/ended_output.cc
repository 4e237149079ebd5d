#include "tasks/batch/ended_output.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/files.h"
#include "base/paths.h"
#include "proto/task_numbers.h"
#include "tasks/batch/outcome.h"

namespace ssi::batch {

namespace {

constexpr std::size_t kMaxEndedBatches = 8;
constexpr std::size_t kMaxKeptFailures = 100;
constexpr std::size_t kBytesOfFailure = std::size_t{64} << 10;
constexpr std::size_t kMaxKeptSuccesses = 1000;
constexpr std::size_t kBytesOfSuccess = std::size_t{4} << 10;

std::string EndedOutputDirectory(const std::string& runtime,
                                 std::int32_t batch) {
  return fmt::format("{}/task-output/{}", runtime, batch);
}

std::string EndedOutputFile(const std::string& runtime, const OutputKey& key) {
  return fmt::format("{}/{}", EndedOutputDirectory(runtime, key.batch),
                     key.task);
}

}  // namespace

OutputKey OutputKey::OfDirectTask(std::int32_t number) {
  return {number - number % proto::kTaskNumbersPerBatch,
          static_cast<std::uint64_t>(number)};
}

std::optional<std::size_t> EndedOutputQuota::Take(const Task& task,
                                                  const TaskResult& result) {
  if (watched_.erase(task.id) > 0) {
    return kBytesOfFailure;
  }
  // The caller of a single command has seen its output.
  if (task.line_number == 0) {
    return std::nullopt;
  }
  if (Succeeded(result)) {
    return successes_++ < kMaxKeptSuccesses ? std::optional(kBytesOfSuccess)
                                            : std::nullopt;
  }
  return failures_++ < kMaxKeptFailures ? std::optional(kBytesOfFailure)
                                        : std::nullopt;
}

std::string ReadOutputFile(const UniqueFd& file, std::uint64_t offset,
                           std::size_t size) {
  std::string data(size, '\0');
  const ssize_t count = size == 0 ? 0
                                  : ::pread(file.get(), data.data(), size,
                                            static_cast<off_t>(offset));
  data.resize(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  return data;
}

tasks::OutputAnswer EndOfOutput(const TaskResult& result, std::size_t most) {
  tasks::OutputAnswer output;
  for (const StoredOutput& stored : result.output) {
    const std::uint64_t size = stored.end + stored.tail.size();
    const std::uint64_t from =
        std::max(stored.begin, size - std::min(size, most));
    tasks::OutputAnswer::Part& part = *output.add_parts();
    if (from < stored.end) {
      part.set_data(
          ReadOutputFile(Open(stored.path, O_RDONLY).value_or(UniqueFd()), from,
                         stored.end - from));
    }
    *part.mutable_data() +=
        stored.tail.substr(from - std::min(from, stored.end));
    part.set_offset(size - part.data().size());
  }
  return output;
}

void ClearEndedOutput(std::int32_t batch) {
  namespace stdfs = std::filesystem;
  if (!CheckPrivateDir(RuntimeDir())) {
    return;
  }
  const stdfs::path own = EndedOutputDirectory(RuntimeDir(), batch);
  std::error_code error;
  stdfs::remove_all(own, error);
  std::multimap<stdfs::file_time_type, stdfs::path> others;
  for (stdfs::directory_iterator at(own.parent_path(), error), end;
       !error && at != end; at.increment(error)) {
    others.emplace(at->last_write_time(error), at->path());
  }
  for (; others.size() > kMaxEndedBatches; others.erase(others.begin())) {
    stdfs::remove_all(others.begin()->second, error);
  }
}

void KeepEndedOutput(const OutputKey& key, const tasks::OutputAnswer& output) {
  const std::string runtime = RuntimeDir();
  if (!CheckPrivateDir(runtime) ||
      !MakeMissingDirectories(EndedOutputDirectory(runtime, key.batch))) {
    return;
  }
  const std::string bytes = output.SerializeAsString();
  if (const auto file = Open(EndedOutputFile(runtime, key),
                             O_WRONLY | O_CREAT | O_TRUNC, 0600)) {
    (void)WriteAll(file->get(), bytes.data(), bytes.size());
  }
}

std::optional<tasks::OutputAnswer> ReadEndedOutput(const OutputKey& key) {
  for (const std::string& runtime : RuntimeDirs()) {
    const auto bytes = ReadFile(EndedOutputFile(runtime, key));
    if (tasks::OutputAnswer output;
        bytes && CheckPrivateDir(runtime) && output.ParseFromString(*bytes)) {
      return output;
    }
  }
  return std::nullopt;
}

}  // namespace ssi::batch
