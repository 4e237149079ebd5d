#include "migration/memory/records.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "process/kernel.h"

namespace ssi::memory {

namespace {

struct PagesHead {
  HomePid process{};
  std::uint32_t runs = 0;
};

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

Status WritePages(proto::BulkStream& stream, HomePid process,
                  const PageBatch& batch) {
  const PagesHead head{process, static_cast<std::uint32_t>(batch.runs.size())};
  return WriteRecord(
      stream, RecordType::kPages,
      {BytesOf(head), std::as_bytes(std::span(batch.runs)), batch.data});
}

Status WriteRunRecords(proto::BulkStream& stream, RecordType type,
                       HomePid process, std::span<const MemoryRun> runs) {
  constexpr std::size_t kMaxRuns = PageReader::kBatchSize / sizeof(MemoryRun);
  while (!runs.empty()) {
    const auto some = runs.first(std::min(runs.size(), kMaxRuns));
    const PagesHead head{process, static_cast<std::uint32_t>(some.size())};
    SSI_TRY(WriteRecord(stream, type, {BytesOf(head), std::as_bytes(some)}));
    runs = runs.subspan(some.size());
  }
  return {};
}

Result<Pages> ParsePagesRecord(const Record& record) {
  PagesHead head;
  if (record.payload.size() < sizeof head) {
    return Fail(ErrorCode::kProtocol, "bulk: short pages");
  }
  std::memcpy(&head, record.payload.data(), sizeof head);
  const auto rest = record.payload.subspan(sizeof head);
  const std::size_t size_of_runs = head.runs * sizeof(MemoryRun);
  if (size_of_runs > rest.size()) {
    return Fail(ErrorCode::kProtocol, "bulk: {} runs", head.runs);
  }
  Pages pages{{ArrayOf<MemoryRun>(rest.first(size_of_runs)),
               rest.subspan(size_of_runs)},
              head.process};
  std::uint64_t unused = pages.data.size();
  for (const MemoryRun& run : pages.runs) {
    const std::uint64_t size = record.type == RecordType::kPages ? run.size : 0;
    if (size > unused || run.address + run.size < run.address) {
      return Fail(ErrorCode::kProtocol, "bulk: pages at {:#x}", run.address);
    }
    unused -= size;
  }
  if (unused != 0) {
    return Fail(ErrorCode::kProtocol, "bulk: pages without a run");
  }
  return pages;
}

Result<Record> ReadRecord(proto::BulkStream& stream,
                          std::vector<std::byte>& buffer) {
  // A batch of the reader, its runs (at worst one for each page), and the head.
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
