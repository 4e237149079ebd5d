#include "memory/pre_copy.h"

#include <algorithm>
#include <cstring>

#include "base/files.h"
#include "memory/page_hashes.h"
#include "memory/page_writer.h"
#include "memory/records.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/memory/untracked_writes.h"
#include "process/procfs/private_memory.h"
#include "process/procfs/threads.h"
#include "process/tracing/agent_site.h"

namespace ssi::memory {

namespace {

// Bytes sent between two checks of whether to continue.
constexpr std::uint64_t kBytesPerCheck = std::uint64_t{2} << 20;

struct StagingHeader {
  std::int64_t number = 0;
  std::uint64_t site = 0;
};

}  // namespace

bool IsWorthPreCopy(HostPid pid) {
  return PrivateMemoryOf(pid) >= kMinPreCopyBytes && !HasExited(pid) &&
         PinnedPages(pid).has_value();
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
  return fmt::format(
      "{} pre-copied while it ran, in {} round{}{}", FormatSize(sent), rounds,
      rounds == 1 ? "" : "s",
      spared == 0 ? "" : "; the home node had retained " + FormatSize(spared));
}

// ---- while the process runs -------------------------------------------------

Result<bool> PreCopySender::Begin(proto::BulkStream& stream) {
  if (!rounds_.tracks()) {
    return false;
  }
  const auto vmas = ReadVmaRanges(rounds_.pid()).value_or(std::vector<Vma>());
  const auto pages = rounds_.Rest(LargeAreas(vmas));
  const auto site = FindFree(vmas, SiteSize(1), kSiteFrom, kSiteLimit);
  if (!pages || !site || SizeOf(pages->contents) < kMinPreCopyBytes / 2) {
    return false;
  }
  StagingArea staging = StagingArea::For(vmas, pages->contents);
  if (staging.parts.empty()) {
    return false;
  }
  SSI_TRY(WriteRecord(stream, RecordType::kStaging,
                      {BytesOf(StagingHeader{Raw(home_pid_), *site}),
                       std::as_bytes(std::span(staging.parts))}));
  std::vector<std::byte> buffer;
  SSI_ASSIGN(Record answer, ReadRecord(stream, buffer));
  if (answer.type == RecordType::kRetained) {
    // Write-protect before hashing, so that later changes are sent afterwards.
    const auto all = rounds_.Take().written;
    SSI_ASSIGN(sent_,
               SendPageHashes(stream, answer.payload, rounds_.pid(),
                              IntersectRuns(all, staging.Runs()), expedited_));
    rounds_.MarkDirty(SubtractRuns(all, sent_));
    outcome_.spared = SizeOf(sent_);
    SSI_ASSIGN(answer, ReadRecord(stream, buffer));
  }
  if (answer.type != RecordType::kAck) {
    return Fail(ErrorCode::kProtocol,
                "bulk: no acknowledgement from the receiver");
  }
  staging_ = answer.payload.empty() ? StagingArea() : std::move(staging);
  return !answer.payload.empty();
}

Status PreCopySender::SendRounds(proto::BulkStream& stream) {
  SSI_ASSIGN(bool goes_on, Begin(stream));
  std::vector<PreCopyRound> done;
  while (goes_on && IsWorthAnotherRound(done)) {
    const auto written = rounds_.Take().written;
    done.push_back({SizeOf(written)});
    SSI_ASSIGN(goes_on,
               SendRound(stream, IntersectRuns(written, staging_.Runs())));
    ++outcome_.rounds;
  }
  if (goes_on && done.back().written > kMinPreCopyBytes) {
    const std::uint64_t rest = DirtyBytes();
    outcome_.outrun = rest > kMinPreCopyBytes ? rest : 0;
  }
  return {};
}

std::uint64_t PreCopySender::DirtyBytes() const {
  const auto vmas = ReadVmaRanges(rounds_.pid()).value_or(std::vector<Vma>());
  const auto pages = rounds_.Rest(LargeAreas(vmas));
  return pages ? SizeOf(pages->written) : 0;
}

// Gives up if the program keeps dirtying the pages just sent, since everything
// would be sent twice.
Result<bool> PreCopySender::SendRound(proto::BulkStream& stream,
                                      std::vector<MemoryRun> written) {
  const std::vector<MemoryRun> before =
      std::exchange(sent_, UniteRuns(sent_, written));
  const std::uint64_t all = SizeOf(written);
  std::uint64_t done = 0;
  std::uint64_t look_at = all / 4;
  for (std::size_t next = 0; next < written.size();) {
    const bool looks = done >= look_at && all >= kMinPreCopyBytes;
    look_at += looks ? all / 4 : 0;
    if (looks && DirtyBytes() >= all / 10 * 8) {
      outcome_.outrun = all;
    }
    if (expedited_ || outcome_.outrun != 0) {
      rounds_.MarkDirty(
          {written.begin() + static_cast<std::ptrdiff_t>(next), written.end()});
      return false;
    }
    CapturedMemory some{PopRuns(written, next, kBytesPerCheck), {}, {}};
    some.over_files = IntersectRuns(some.contents, before);
    done += SizeOf(some.contents);
    SSI_TRY(SendSome(stream, some));
  }
  return true;
}

// Zero pages are sent too if an earlier round may have sent other contents.
Status PreCopySender::SendSome(proto::BulkStream& stream,
                               const CapturedMemory& some) {
  PageReader reader(rounds_.pid(), some);
  for (;;) {
    auto batch = reader.Next();
    if (!batch) {
      rounds_.MarkDirty(some.contents);  // it has just been unmapped
    }
    if (!batch || !*batch) {
      return {};
    }
    for (MemoryRun& run : (*batch)->runs) {
      run.address = staging_.PartContaining(run)->StagedAddressOf(run.address);
    }
    SSI_TRY(WritePages(stream, **batch));
    outcome_.sent += (*batch)->data.size();
  }
}

// ---- after the freeze -------------------------------------------------------

bool PreCopySender::IsTracked(const Vma& vma) const {
  return outcome_.rounds != 0 && vma.kind == Vma::Kind::kAnonymous;
}

Result<CapturedMemory> PreCopySender::End(proto::BulkStream& stream,
                                          const CapturedProcess& captured) {
  CapturedMemory rest = captured.memory;
  if (staging_.parts.empty()) {
    return rest;
  }
  std::vector<Vma> areas;
  for (const ImageArea& area : captured.image.areas) {
    areas.push_back(area.vma);
  }
  areas = LargeAreas(areas);
  std::erase_if(areas, [this](const Vma& vma) {
    return vma.Has(kVmaGrowsDown) || vma.Has(kVmaDroppable) ||
           vma.Has(kVmaSealed) ||
           staging_.PartContaining({vma.start, vma.size()}) == nullptr;
  });
  const auto contents = UniteRuns(rest.contents, {});
  const auto there = IntersectRuns(sent_, RunsOf(areas));
  const auto stale = SubtractRuns(there, contents);
  const auto written =
      rounds_.DirtyPagesOf(areas, IntersectRuns(there, contents));
  rest.contents = SubtractRuns(contents, SubtractRuns(there, written));
  rest.over_files = UniteRuns(rest.over_files, written);
  std::vector<MemoryRun> taken;
  for (const Vma& vma : areas) {
    taken.push_back({vma.start, vma.size()});
  }
  const std::uint64_t count = taken.size();
  SSI_TRY(WriteRecord(stream, RecordType::kStaged,
                      {BytesOf(count), std::as_bytes(std::span(taken)),
                       std::as_bytes(std::span(stale))}));
  return rest;
}

// ---- the receiver -----------------------------------------------------------

Result<PreCopy> ParseStagingRecord(std::span<const std::byte> payload) {
  if (payload.size() < sizeof(StagingHeader) + sizeof(StagingPart) ||
      payload.size() > sizeof(StagingHeader) + StagingArea::kMaxStagingParts *
                                                   sizeof(StagingPart)) {
    return Fail(ErrorCode::kProtocol, "bulk: staging area layout of {} bytes",
                payload.size());
  }
  StagingHeader head;
  std::memcpy(&head, payload.data(), sizeof head);
  PreCopy pre_copy{HomePid{static_cast<pid_t>(head.number)},
                   RemoteAddr{head.site},
                   {ArrayOf<StagingPart>(payload.subspan(sizeof head))}};
  if (!pre_copy.staging.IsSound()) {
    return Fail(ErrorCode::kProtocol, "bulk: inconsistent staging area");
  }
  return pre_copy;
}

Result<Staged> ReadPreCopy(proto::BulkStream& stream,
                           const StagingArea& staging,
                           std::optional<HostPid> into) {
  const std::byte yes{1};
  SSI_TRY(WriteRecord(stream, RecordType::kAck,
                      {BytesOf(yes).first(into ? 1 : 0)}));
  PageWriter writer(into.value_or(HostPid{}));
  std::vector<std::byte> buffer;
  while (into) {
    SSI_ASSIGN(const Record record, ReadRecord(stream, buffer));
    if (record.type == RecordType::kPages) {
      SSI_ASSIGN(const auto batch,
                 ParsePagesRecord(record.payload, {staging.Whole()}));
      SSI_TRY(writer.Write(batch.runs, batch.data));
      continue;
    }
    const auto words = ArrayOf<std::uint64_t>(record.payload);
    if (record.type != RecordType::kStaged || words.empty() ||
        words[0] > (words.size() - 1) / 2) {
      return Fail(ErrorCode::kProtocol, "bulk: malformed end of pre-copy");
    }
    const auto runs =
        ArrayOf<MemoryRun>(record.payload.subspan(sizeof words[0]));
    const auto stale = runs.begin() + static_cast<std::ptrdiff_t>(words[0]);
    return Staged{{runs.begin(), stale}, {stale, runs.end()}};
  }
  return Staged();
}

}  // namespace ssi::memory
