#include "checkpoint/streams/saved_streams.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <map>

#include "base/mounts.h"
#include "checkpoint/processes/process_tree.h"
#include "fs/shared/file_stat.h"
#include "process/descriptors/file_descriptions.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

// Whether a process of the stopped job was in read(0, ...) on the pipe `key`.
bool AwaitsInput(HostPid root, const std::string& key) {
  return std::ranges::any_of(TreeBelow(root), [&key](HostPid pid) {
    return ReadProc(pid, "syscall").value_or("").starts_with("0 0x0 ") &&
           FdTarget(pid, STDIN_FILENO) == key;
  });
}

// Returns "" for a file that the job opened itself. Such a file is on one of
// the job's mounts, which this process shares.
std::string KeyFromOutside(const std::string& name) {
  auto file = StatFile(name);
  auto mounts = ReadMounts();
  return file && mounts && !mounts->contains(file->mount) ? KeyOfFile(name)
                                                          : "";
}

}  // namespace

void SaveStreams(HostPid root, const StoppedStreams& now, Manifest& manifest) {
  const auto& keys = now.streams.keys;
  const bool told = std::any_of(keys.begin(), keys.end(),
                                [](const auto& key) { return !key.empty(); });
  for (int fd : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    const std::string name = FdPath(root, fd);
    std::string key =
        told ? keys.at(static_cast<std::size_t>(fd)) : KeyOfStream(name);
    if (key.empty() && !told) {
      key = KeyFromOutside(name);
    }
    if (key.empty()) {
      continue;
    }
    Stream& stream = *manifest.add_streams();
    stream.set_fd(fd);
    stream.set_key(key);
    for (const auto& file : now.streams.files) {
      if (file.stream == fd) {
        stream.set_path(file.path);
        stream.set_length(file.at);
        stream.set_size(file.size);
        stream.set_flags(file.flags);
      }
    }
  }
  manifest.set_output_segment(now.streams.output_segment);
  manifest.set_unread_input(now.unread_input);
  manifest.set_input_ended(now.streams.input_ended);
  if (const auto& taken = now.streams.taken) {
    PipeInput& input = *manifest.mutable_pipe_input();
    input.set_size(taken->size);
    input.set_digest(taken->digest);
    input.set_is_awaited(AwaitsInput(root, keys[STDIN_FILENO]));
  }
}

void FindOpenTwice(std::span<const HostPid> processes, Manifest& manifest) {
  std::map<std::string, HeldDescriptor> known;
  for (const auto& stream : manifest.streams()) {
    if (IsFile(stream)) {
      known.emplace(stream.key(), HeldDescriptor{});
    }
  }
  for (HostPid pid : known.empty() ? std::span<const HostPid>() : processes) {
    for (const int fd : DescriptorsOf(pid)) {
      auto its = known.find(KeyOfFile(FdPath(pid, fd)));
      if (its == known.end()) {
        continue;
      }
      const HeldDescriptor held{pid, fd};
      if (its->second.number < 0) {
        its->second = held;
      } else if (!MayShareDescription(its->second, held)) {
        for (auto& stream : *manifest.mutable_streams()) {
          stream.set_open_twice(stream.open_twice() ||
                                stream.key() == its->first);
        }
      }
    }
  }
}

bool IsFile(const Stream& stream) {
  return stream.key().starts_with(kFileKey);
}

bool IsFromOutside(const Stream& stream) {
  return IsFile(stream) || stream.key().starts_with(kTerminalKey);
}

}  // namespace ssi::checkpoint
