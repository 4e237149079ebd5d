// Both ends of the pre-copy of one process to a staging area (pre_copy.h).
#include <algorithm>
#include <cstring>

#include "migration/memory/page_hashes.h"
#include "migration/memory/page_writer.h"
#include "migration/memory/pre_copy.h"
#include "migration/memory/records.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/tracing/agent_site.h"
#include "process/tracing/site_address.h"

namespace ssi::memory {

namespace {

struct StagingHeader {
  std::int64_t pid = 0;
  std::uint64_t site = 0;
};

}  // namespace

// ---- while the process runs -------------------------------------------------

Status PreCopySender::OfferStagingArea(proto::BulkStream& stream,
                                       Process& process) {
  PreCopyRounds& rounds = process.rounds;
  if (!rounds.tracks()) {
    return {};
  }
  const auto vmas = ReadVmaRanges(rounds.pid()).value_or(std::vector<Vma>());
  const auto pages = rounds.Rest(LargeAreas(vmas));
  const auto site = FindSiteAddress(vmas, SiteSize(1));
  if (!pages || !site || SizeOf(pages->contents) < kMinPreCopyBytes / 2) {
    return {};
  }
  StagingArea staging = StagingArea::For(vmas, pages->contents);
  if (staging.parts.empty()) {
    return {};
  }
  process.accepted = staging.Runs();
  SSI_TRY(WriteRecord(stream, RecordType::kStaging,
                      {BytesOf(StagingHeader{Raw(process.id), *site}),
                       std::as_bytes(std::span(staging.parts))}));
  std::vector<std::byte> buffer;
  SSI_ASSIGN(Record answer, ReadRecord(stream, buffer));
  if (answer.type == RecordType::kRetained) {
    // Write-protect before hashing, so that later changes are sent afterwards.
    const auto all = rounds.Take().written;
    SSI_ASSIGN(
        process.sent,
        SendPageHashes(stream, answer.payload, rounds.pid(),
                       IntersectRuns(all, process.accepted), expedited_,
                       rounds.NeedsHashes() ? &process.hashes : nullptr));
    rounds.MarkDirty(SubtractRuns(all, process.sent));
    outcome_.spared = SizeOf(process.sent);
    SSI_ASSIGN(answer, ReadRecord(stream, buffer));
  }
  if (answer.type != RecordType::kAck) {
    return Fail(ErrorCode::kProtocol,
                "bulk: no acknowledgement from the receiver");
  }
  staging_ = answer.payload.empty() ? StagingArea() : std::move(staging);
  return {};
}

Status PreCopySender::SendToStagingArea(proto::BulkStream& stream) {
  SSI_TRY(OfferStagingArea(stream, processes_.at(0)));
  for (bool goes_on = !staging_.parts.empty(); goes_on;) {
    SSI_ASSIGN(goes_on, SendRound(stream));
  }
  return {};
}

// ---- after the freeze -------------------------------------------------------

bool PreCopySender::IsTracked(const Vma& vma) const {
  return outcome_.rounds != 0 && vma.kind == Vma::Kind::kAnonymous;
}

Result<CapturedMemory> PreCopySender::EndStaging(
    proto::BulkStream& stream, const CapturedProcess& captured) {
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
  const Process& process = processes_.at(0);
  const auto contents = UniteRuns(rest.contents, {});
  const auto there = IntersectRuns(process.sent, RunsOf(areas));
  const auto stale = SubtractRuns(there, contents);
  SSI_ASSIGN(const auto written,
             DropUnchanged(stream, process,
                           process.rounds.DirtyPagesOf(
                               areas, IntersectRuns(there, contents))));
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
  PreCopy pre_copy{HomePid{static_cast<pid_t>(head.pid)},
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
  std::uint64_t received = 0;
  std::vector<std::byte> buffer;
  while (into) {
    SSI_ASSIGN(const Record record, ReadRecord(stream, buffer));
    if (record.type == RecordType::kZeros ||
        record.type == RecordType::kUnmapped) {
      continue;
    }
    if (record.type == RecordType::kPages) {
      SSI_ASSIGN(auto batch, ParsePagesRecord(record));
      for (MemoryRun& run : batch.runs) {
        const StagingPart* part = staging.PartContaining(run);
        if (part == nullptr) {
          return Fail(ErrorCode::kProtocol, "bulk: pages at {:#x}",
                      run.address);
        }
        run.address = part->StagedAddressOf(run.address);
      }
      SSI_TRY(writer.Write(batch.runs, batch.data));
      received += batch.data.size();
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
    return Staged{{runs.begin(), stale}, {stale, runs.end()}, received};
  }
  return Staged();
}

}  // namespace ssi::memory
