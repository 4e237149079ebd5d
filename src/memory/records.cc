#include "memory/records.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "process/kernel.h"

namespace ssi::memory {

namespace {

// Returns true if `contents`, which is sorted, covers `run`.
bool Announced(const std::vector<MemoryRun>& contents, const MemoryRun& run) {
  auto at = std::partition_point(
      contents.begin(), contents.end(), [&run](const MemoryRun& known) {
        return known.address + known.size <= run.address;
      });
  // The reader may have merged adjacent runs of two mappings into one.
  std::uint64_t from = run.address;
  std::uint64_t end = run.address + run.size;
  if (end < from) {
    return false;
  }
  while (from < end) {
    if (at == contents.end() || at->address > from) {
      return false;
    }
    from = at->address + at->size;
    ++at;
  }
  return true;
}

}  // namespace

Status WriteRecord(proto::BulkStream& stream, RecordType type,
                   std::initializer_list<std::span<const std::byte>> parts) {
  RecordHead head{type, 0};
  for (auto part : parts) {
    head.length += static_cast<std::uint32_t>(part.size());
  }
  std::array<std::span<const std::byte>, 3> all{};
  std::copy(parts.begin(), parts.end(), all.begin());
  return stream.Write({BytesOf(head), all[0], all[1], all[2]});
}

Status WritePages(proto::BulkStream& stream, const PageBatch& batch) {
  const auto count = static_cast<std::uint32_t>(batch.runs.size());
  return WriteRecord(
      stream, RecordType::kPages,
      {BytesOf(count), std::as_bytes(std::span(batch.runs)), batch.data});
}

Result<PageBatch> ParsePagesRecord(std::span<const std::byte> payload,
                                   const std::vector<MemoryRun>& announced) {
  std::uint32_t count = 0;
  if (payload.size() < sizeof count) {
    return Fail(ErrorCode::kProtocol, "bulk: short pages");
  }
  std::memcpy(&count, payload.data(), sizeof count);
  payload = payload.subspan(sizeof count);
  if (count > payload.size() / sizeof(MemoryRun)) {
    return Fail(ErrorCode::kProtocol, "bulk: {} runs", count);
  }
  PageBatch batch{std::vector<MemoryRun>(count),
                  payload.subspan(count * sizeof(MemoryRun))};
  std::memcpy(batch.runs.data(), payload.data(), count * sizeof(MemoryRun));
  std::uint64_t total = 0;
  for (const auto& run : batch.runs) {
    total += run.size;
    if (run.size > batch.data.size() || total > batch.data.size() ||
        !Announced(announced, run)) {
      return Fail(ErrorCode::kProtocol, "bulk: pages at {:#x}", run.address);
    }
  }
  if (total != batch.data.size()) {
    return Fail(ErrorCode::kProtocol, "bulk: pages without a run");
  }
  return batch;
}

Result<Record> ReadRecord(proto::BulkStream& stream,
                          std::vector<std::byte>& buffer) {
  // A batch of the reader, its runs (at worst one for each page), and the
  // count.
  constexpr std::size_t kMaxRecordSize =
      PageReader::kBatchSize +
      PageReader::kBatchSize / kPageSize * sizeof(MemoryRun) + 64;
  RecordHead head;
  SSI_TRY(stream.Read(std::as_writable_bytes(std::span(&head, 1))));
  const bool is_large =
      head.type == RecordType::kImage || head.type == RecordType::kStaged;
  if (head.length > (is_large ? kMaxImageSize : kMaxRecordSize)) {
    return Fail(ErrorCode::kProtocol, "bulk: record of {} bytes", head.length);
  }
  buffer.resize(std::max<std::size_t>(buffer.size(), head.length));
  const auto payload = std::span(buffer).first(head.length);
  SSI_TRY(stream.Read(payload));
  return Record{head.type, payload};
}

}  // namespace ssi::memory
