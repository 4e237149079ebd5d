#include "migration/memory/pre_copy.h"

#include <algorithm>

#include "base/files.h"
#include "migration/memory/records.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/threads.h"

namespace ssi::memory {

bool IsWorthPreCopy(HostPid pid) {
  return !PreCopySender().WorthTracking({pid}).empty();
}

std::string PreCopyOutcome::Describe() const {
  if (outrun != 0) {
    return fmt::format(
        "it dirties pages faster than the link carries them: after {} it is "
        "frozen for the last {}",
        FormatSize(sent), FormatSize(outrun));
  }
  if (rounds == 0) {
    return "";
  }
  const char* how = "";
  if (method == DirtyPageTracker::Method::kSoftDirty) {
    how = ", using soft-dirty bits";
  } else if (method == DirtyPageTracker::Method::kHashesOnly) {
    how = ", using page hashes";
  }
  return fmt::format(
      "{} pre-copied while it ran, in {} round{}{}{}", FormatSize(sent), rounds,
      rounds == 1 ? "" : "s", how,
      spared == 0 ? "" : "; the home node had retained " + FormatSize(spared));
}

std::string DescribeTransfer(std::uint64_t bytes, std::uint64_t while_frozen) {
  return while_frozen == 0 || while_frozen >= bytes
             ? FormatSize(bytes)
             : fmt::format("{}, {} of it while frozen", FormatSize(bytes),
                           FormatSize(while_frozen));
}

std::vector<HostPid> PreCopySender::WorthTracking(
    const std::vector<HostPid>& processes) const {
  // Sending less than this is faster than injecting the tracker.
  constexpr std::uint64_t kMinTrackedBytes = std::uint64_t{4} << 20;
  std::uint64_t total = 0;
  std::vector<HostPid> large;
  for (const HostPid pid : processes) {
    const std::uint64_t size = PrivateMemoryOf(pid);
    total += size;
    if (size >= kMinTrackedBytes &&
        !std::ranges::contains(processes_, pid, &Process::pid)) {
      large.push_back(pid);
    }
  }
  std::erase_if(large, [total](HostPid pid) {
    return total < kMinPreCopyBytes || HasExited(pid);
  });
  return large;
}

void PreCopySender::Add(HomePid id, DirtyPageTracker tracker) {
  processes_.push_back({id, PreCopyRounds(std::move(tracker))});
}

// ---- while the processes run ------------------------------------------------

Result<bool> PreCopySender::SendRound(proto::BulkStream& stream) {
  rounds_.push_back(0);
  for (Process& process : processes_) {
    // Without tracking all pages count as dirty, and would be sent again.
    if (process.rounds.tracks()) {
      const auto [gone, written] = process.rounds.Take();
      SSI_TRY(WriteRunRecords(stream, RecordType::kUnmapped, process.id, gone));
      process.hashes.Remove(gone);
      SSI_ASSIGN(
          process.dirty,
          DropUnchanged(stream, process,
                        IntersectRuns(written, process.accepted), expedited_));
      outcome_.method = process.rounds.tracker().method();
      rounds_.back() += SizeOf(process.dirty);
    }
  }
  ++outcome_.rounds;
  outcome_.outrun = 0;
  std::uint64_t done = 0;
  for (Process& process : processes_) {
    SSI_TRY(SendDirty(stream, process, done));
  }
  const bool is_abandoned = expedited_ || outcome_.outrun != 0;
  if (!is_abandoned && IsWorthAnotherRound(rounds_)) {
    return true;
  }
  if (!is_abandoned && rounds_.back() > kMinPreCopyBytes) {
    const std::uint64_t rest = DirtyBytes();
    outcome_.outrun = rest > kMinPreCopyBytes ? rest : 0;
  }
  rounds_.clear();
  return false;
}

std::uint64_t PreCopySender::DirtyBytes() const {
  std::uint64_t bytes = 0;
  for (const Process& process : processes_) {
    bytes += process.rounds.EstimateDirtyBytes();
  }
  return bytes;
}

Result<std::vector<MemoryRun>> PreCopySender::DropUnchanged(
    proto::BulkStream& stream, const Process& process,
    std::vector<MemoryRun> runs, const std::atomic<bool>& enough) {
  constexpr std::uint64_t kBytesPerCheck = std::uint64_t{32} << 20;
  if (!process.rounds.NeedsHashes()) {
    return runs;
  }
  outcome_.compared = SizeOf(runs);
  std::vector<MemoryRun> changed;
  for (std::size_t next = 0; next < runs.size();) {
    auto some = PopRuns(runs, next, kBytesPerCheck);
    if (!enough) {
      some = process.hashes.Changed(process.pid(), some);
      // An empty record counts as progress, and fails after a cancellation.
      SSI_TRY(WritePages(stream, process.id, {}));
    }
    changed.insert(changed.end(), some.begin(), some.end());
  }
  return UniteRuns(changed, {});
}

// After each quarter of the round, gives up if the program keeps dirtying the
// pages just sent, since everything would be sent twice.
Status PreCopySender::SendDirty(proto::BulkStream& stream, Process& process,
                                std::uint64_t& done) {
  constexpr std::uint64_t kBytesPerCheck = std::uint64_t{2} << 20;
  const std::uint64_t all = rounds_.back();
  std::vector<MemoryRun> left = process.dirty;
  std::size_t next = 0;
  while (next < left.size() && !expedited_ && outcome_.outrun == 0) {
    const auto some = PopRuns(left, next, kBytesPerCheck);
    SSI_ASSIGN(const bool was_read, SendPages(stream, process, some));
    if (!was_read) {
      process.rounds.MarkDirty(some);  // it has just been unmapped
    }
    const std::uint64_t quarters = done * 4 / all;
    done += SizeOf(some);
    if (all >= kMinPreCopyBytes && done < all && done * 4 / all != quarters &&
        DirtyBytes() >= all / 10 * 8) {
      outcome_.outrun = all;
    }
  }
  left.erase(left.begin(), left.begin() + static_cast<std::ptrdiff_t>(next));
  process.rounds.MarkDirty(left);
  process.sent = UniteRuns(
      process.sent, SubtractRuns(std::exchange(process.dirty, {}), left));
  return {};
}

// Zero pages are sent in full if an earlier round may have sent other contents,
// so a staging area can ignore kZeros.
Result<bool> PreCopySender::SendPages(proto::BulkStream& stream,
                                      Process& process,
                                      const std::vector<MemoryRun>& runs) {
  PageReader reader(process.pid(),
                    {runs, {}, IntersectRuns(runs, process.sent)});
  std::vector<MemoryRun> with_contents;
  auto batch = reader.Next();
  for (; batch && *batch; batch = reader.Next()) {
    SSI_TRY(WritePages(stream, process.id, **batch));
    if (process.rounds.NeedsHashes()) {
      process.hashes.Add(**batch);
    }
    outcome_.sent += (*batch)->data.size();
    std::ranges::copy((*batch)->runs, std::back_inserter(with_contents));
  }
  if (batch) {
    const auto zeros = SubtractRuns(runs, UniteRuns(with_contents, {}));
    SSI_TRY(WriteRunRecords(stream, RecordType::kZeros, process.id, zeros));
    if (process.rounds.NeedsHashes()) {
      process.hashes.AddZeros(zeros);
    }
  }
  return batch.has_value();
}

// ---- once a whole job is stopped --------------------------------------------

Result<std::vector<MemoryRun>> PreCopySender::Settle(HostPid pid) {
  if (!std::ranges::contains(processes_, pid, &Process::pid)) {
    Add(HomePid{Raw(pid)}, DirtyPageTracker(pid));
  }
  Process& process = *std::ranges::find(processes_, pid, &Process::pid);
  SSI_ASSIGN(const auto vmas, ReadVmaRanges(pid));
  process.settled = LargeAreas(vmas);
  return RunsOf(process.settled);
}

Status PreCopySender::SendRest(proto::BulkStream& stream) {
  for (Process& process : processes_) {
    SSI_ASSIGN(const auto pages, process.rounds.Rest(process.settled));
    SSI_ASSIGN(const auto changed,
               DropUnchanged(stream, process, pages.written));
    SSI_ASSIGN(const bool was_read, SendPages(stream, process, changed));
    if (!was_read) {
      return Fail(ErrorCode::kSystem, "memory of process {} cannot be read",
                  Raw(process.id));
    }
    SSI_TRY(WriteRunRecords(stream, RecordType::kPopulated, process.id,
                            pages.contents));
  }
  return WriteRecord(stream, RecordType::kEnd, {});
}

}  // namespace ssi::memory
