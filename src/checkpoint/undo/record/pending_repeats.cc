#include "checkpoint/undo/record/pending_repeats.h"

#include <fcntl.h>

#include "checkpoint/undo/log/file_info.h"
#include "checkpoint/undo/log/file_io.h"
#include "process/procfs/proc_files.h"
#include "process/relay_queries.h"

namespace ssi::undo {

PendingRepeats::PendingRepeats(const checkpoint::UndoState& state) {
  std::map<std::string, Extents> own;
  for (const checkpoint::PendingRepeat& repeat : state.repeats()) {
    for (int i = 0; i + 1 < repeat.bounds_size(); i += 2) {
      own[repeat.path()].push_back(
          {repeat.bounds(i), repeat.bounds(i + 1) - repeat.bounds(i)});
    }
  }
  for (const auto& [name, extents] : own) {
    if (const auto info = ReadInfo(name)) {
      auto path = std::make_shared<std::string>(name);
      logs_.emplace(KeyOf(*info), Log{path,
                                      {Clip(extents, 0, info->size()),
                                       [path](const Extent& part) {
                                         return ReadPart(*path, part);
                                       }}});
    }
  }
}

std::optional<FilteredAppend> PendingRepeats::Filter(const TrackedFile& file,
                                                     const FileChange& write) {
  const auto log = logs_.find(KeyOf(file.info));
  if (log == logs_.end() || log->second.output.done()) {
    return FilterInRelay(file, write);
  }
  const std::string data = ReadWritten(write, {0, write.length});
  if (data.size() != write.length) {
    return std::nullopt;
  }
  *log->second.path = file.path;
  FilteredAppend kept = log->second.output.FilterAppend(data);
  return kept.rest == data ? std::nullopt : std::optional(std::move(kept));
}

std::optional<FilteredAppend> PendingRepeats::FilterInRelay(
    const TrackedFile& file, const FileChange& write) {
  constexpr std::size_t kQueryBytes = 64 << 10;
  if (!HasRelay() || file.is_new || not_relayed_.contains(KeyOf(file.info))) {
    return std::nullopt;
  }
  const auto fd = Open(FdPath(write.thread, write.file.fd), O_PATH);
  const std::string data = fd ? ReadWritten(write, {0, write.length}) : "";
  FilteredAppend kept;
  for (std::size_t at = 0; at < data.size(); at += kQueryBytes) {
    const auto answer = AskRelay(RelayQuery::kFilterAppend,
                                 data.substr(at, kQueryBytes), fd->get());
    const auto part = FilteredAppend::Parse(answer.value_or(""));
    if (!part) {
      if (answer) {
        not_relayed_.insert(KeyOf(file.info));
      }
      kept.rest.append(data, at);
      break;
    }
    kept.rest += part->rest;
    kept.end = part->end;
  }
  return kept.rest == data ? std::nullopt : std::optional(std::move(kept));
}

checkpoint::UndoState PendingRepeats::State() const {
  checkpoint::UndoState state;
  for (const auto& [key, log] : logs_) {
    AddRepeat(*log.path, log.output.Remaining(), state);
  }
  return state;
}

void AddRepeat(const std::string& path, const Extents& own,
               checkpoint::UndoState& state) {
  if (own.empty()) {
    return;
  }
  checkpoint::PendingRepeat& repeat = *state.add_repeats();
  repeat.set_path(path);
  for (const Extent& extent : own) {
    repeat.add_bounds(extent.offset);
    repeat.add_bounds(extent.end());
  }
}

std::string ReadWritten(const FileChange& write, Extent part) {
  std::string data;
  for (const MemoryRun& run : write.data) {
    const std::uint64_t skipped = std::min(part.offset, run.size);
    const std::size_t done = data.size();
    part.offset -= skipped;
    data.resize(done + std::min(run.size - skipped, part.length - done));
    if (!ReadMemory(write.thread, RemoteAddr{run.address + skipped},
                    std::as_writable_bytes(std::span(data).subspan(done)))) {
      return "";
    }
  }
  return data;
}

}  // namespace ssi::undo
