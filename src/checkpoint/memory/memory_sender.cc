#include "checkpoint/memory/memory_sender.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "checkpoint/processes/held_process.h"
#include "checkpoint/space/fork_into.h"
#include "memory/page_reader.h"
#include "process/kernel.h"
#include "process/memory/large_areas.h"
#include "process/memory/memory_runs.h"
#include "process/procfs/private_memory.h"

namespace ssi::checkpoint {

namespace {

// Sending less than this is faster than stopping the process.
constexpr std::uint64_t kWorthTracking = std::uint64_t{4} << 20;

Status ReadPiece(HostPid pid, std::uint64_t address, std::span<std::byte> out) {
  const std::size_t read = ReadMemoryPrefix(pid, RemoteAddr{address}, out);
  if (read == out.size()) {
    return {};
  }
  SSI_ASSIGN(MemoryFile memory, MemoryFile::Open(pid));
  return memory.Read(RemoteAddr{address + read}, out.subspan(read));
}

}  // namespace

MemorySender::MemorySender(Write write)
    : write_(std::move(write)),
      buffer_(sizeof(MemoryFrame) + kMaxMemoryFrameBytes) {}

const MemorySender::Process* MemorySender::Find(HostPid pid) const {
  auto found = std::ranges::find(processes_, pid, &Process::pid);
  return found == processes_.end() ? nullptr : &*found;
}

bool MemorySender::WantsToTrack(const std::vector<HostPid>& processes) const {
  return std::ranges::any_of(processes, [this](HostPid pid) {
    return Find(pid) == nullptr && PrivateMemoryOf(pid) >= kWorthTracking;
  });
}

Status MemorySender::Track(const std::vector<HostPid>& processes) {
  for (HostPid pid : processes) {
    if (Find(pid) == nullptr && PrivateMemoryOf(pid) >= kWorthTracking) {
      SSI_ASSIGN(auto held, HeldProcess::Hold(pid));
      SSI_ASSIGN(auto tracker, DirtyPageTracker::Begin(held->calls(), pid));
      processes_.push_back({pid, {pid, std::move(tracker)}, {}});
    }
  }
  return {};
}

// ---- pre-copy, with the job running -----------------------------------------

Result<MemorySender::Round> MemorySender::SendRound() {
  const auto begin = std::chrono::steady_clock::now();
  Round round;
  for (auto& process : processes_) {
    // Without tracking all pages count as dirty and would be sent again.
    if (process.rounds.tracks()) {
      SSI_TRY(SendDirtyPages(process, round));
    }
  }
  round.took = std::chrono::steady_clock::now() - begin;
  return round;
}

Status MemorySender::SendDirtyPages(Process& process, Round& round) {
  const auto [gone, written] = process.rounds.Take();
  SSI_TRY(SendHeaders(MemoryFrameType::kForget, process.pid, gone));
  round.written += SizeOf(written);
  std::vector<MemoryRun> unread;
  SSI_TRY(SendPages(process.pid, written, unread));
  process.rounds.MarkDirty(unread);
  return {};
}

// ---- with the job stopped ---------------------------------------------------

Status MemorySender::Settle(const std::vector<HostPid>& processes,
                            PreparedDump& dump) {
  std::vector<Process> settled;
  for (HostPid pid : processes) {
    auto known = std::ranges::find(processes_, pid, &Process::pid);
    if (known != processes_.end()) {
      settled.push_back(std::move(*known));
    } else {
      settled.push_back({pid, {pid, DirtyPageTracker(pid)}, {}});
    }
    SSI_ASSIGN(auto areas, ReadVmaRanges(pid));
    settled.back().areas = LargeAreas(areas);
    dump.Hide(pid, RunsOf(settled.back().areas));
  }
  processes_ = std::move(settled);
  return {};
}

Result<std::uint64_t> MemorySender::SendRest() {
  std::uint64_t rest = 0;
  for (const auto& process : processes_) {
    SSI_TRY(SendRestOf(process, rest));
  }
  const MemoryFrame end{MemoryFrameType::kEnd};
  SSI_TRY(write_(std::as_bytes(std::span(&end, 1))));
  return rest;
}

Status MemorySender::SendRestOf(const Process& process, std::uint64_t& rest) {
  SSI_ASSIGN(const auto pages, process.rounds.Rest(process.areas));
  rest += SizeOf(pages.written);
  std::vector<MemoryRun> unread;
  SSI_TRY(SendPages(process.pid, pages.written, unread));
  if (!unread.empty()) {
    return Fail(ErrorCode::kSystem, "memory of process {} cannot be read",
                Raw(process.pid));
  }
  return SendHeaders(MemoryFrameType::kContents, process.pid, pages.contents);
}

// ---- frames -----------------------------------------------------------------

Status MemorySender::SendHeaders(MemoryFrameType word, HostPid pid,
                                 const std::vector<MemoryRun>& runs) {
  std::vector<MemoryFrame> frames;
  frames.reserve(runs.size());
  for (const auto& run : runs) {
    frames.push_back({word, Raw(pid), run.address, run.size});
  }
  return frames.empty() ? Status() : write_(std::as_bytes(std::span(frames)));
}

Status MemorySender::SendPages(HostPid pid, const std::vector<MemoryRun>& runs,
                               std::vector<MemoryRun>& unread) {
  for (const auto& run : runs) {
    const std::uint64_t end = run.address + run.size;
    for (std::uint64_t at = run.address; at < end;) {
      const std::uint64_t next =
          std::min(end, at / kMaxMemoryFrameBytes * kMaxMemoryFrameBytes +
                            kMaxMemoryFrameBytes);
      const std::size_t size = next - at;
      auto pages = std::span(buffer_).subspan(sizeof(MemoryFrame), size);
      if (ReadPiece(pid, at, pages)) {
        SSI_TRY(SendPiece(pid, at, size));
      } else {
        unread = UniteRuns(unread, {{at, size}});
      }
      at = next;
    }
  }
  return {};
}

// Sends the pages in `buffer_`, split into zero and non-zero runs. Each header
// after the first overwrites data that has already been sent.
Status MemorySender::SendPiece(HostPid pid, std::uint64_t address,
                               std::size_t size) {
  auto is_zero = [this](std::size_t page) {
    return IsZero(
        std::span(buffer_).subspan(sizeof(MemoryFrame) + page, kPageSize));
  };
  for (std::size_t begin = 0; begin < size;) {
    const bool zero = is_zero(begin);
    std::size_t end = begin + kPageSize;
    while (end < size && is_zero(end) == zero) {
      end += kPageSize;
    }
    const MemoryFrame head{
        zero ? MemoryFrameType::kZeros : MemoryFrameType::kPages, Raw(pid),
        address + begin, end - begin};
    std::memcpy(buffer_.data() + begin, &head, sizeof head);
    const std::size_t sent = sizeof head + (zero ? 0 : end - begin);
    SSI_TRY(write_(std::span(buffer_).subspan(begin, sent)));
    sent_ += sent;
    begin = end;
  }
  return {};
}

}  // namespace ssi::checkpoint
