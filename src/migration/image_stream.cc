#include "migration/image_stream.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include <xxhash.h>

#include "migration/image_wire.h"
#include "migration/memory/page_hashes.h"
#include "migration/memory/page_reader.h"
#include "migration/memory/page_writer.h"
#include "migration/memory/records.h"
#include "process/cpu/foreign_state.h"
#include "process/memory/memory_runs.h"

namespace ssi::migration {

namespace {

using memory::BytesOf;
using memory::Record;

using memory::RecordType;

// XXH3 checksum that catches bookkeeping bugs. It covers the addresses and
// offsets, in order, and one word of each page. TLS already authenticates every
// byte; a second full checksum costs a tenth of a large process's downtime.
class Sum {
 public:
  Sum() : state_(XXH3_createState()) { XXH3_64bits_reset(state_); }
  ~Sum() { XXH3_freeState(state_); }
  Sum(const Sum&) = delete;
  Sum& operator=(const Sum&) = delete;
  Sum(Sum&&) = delete;
  Sum& operator=(Sum&&) = delete;
  // Adds a record: its addresses or offset (`place`) and its contents.
  void Add(std::span<const std::byte> place,
           std::span<const std::byte> contents) {
    XXH3_64bits_update(state_, place.data(), place.size());
    bytes_ += contents.size();
    words_.assign(1, contents.size());
    for (std::size_t at = 0; at + sizeof(Word) <= contents.size();
         at += kPageSize) {
      Word word = 0;
      std::memcpy(&word, contents.data() + at, sizeof word);
      words_.push_back(word);
    }
    XXH3_64bits_update(state_, words_.data(), words_.size() * sizeof(Word));
  }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] Checksum Value() const {
    return Checksum{XXH3_64bits_digest(state_)};
  }

 private:
  using Word = std::uint64_t;
  XXH3_state_t* state_;
  std::vector<Word> words_;
  std::uint64_t bytes_ = 0;
};

// Returns true if `contents`, which is sorted, covers `run`.
bool Announced(const std::vector<MemoryRun>& contents, const MemoryRun& run) {
  auto at = std::partition_point(
      contents.begin(), contents.end(), [&run](const MemoryRun& known) {
        return known.address + known.size <= run.address;
      });
  // The reader may have merged adjacent runs of two mappings into one.
  std::uint64_t from = run.address;
  std::uint64_t end = run.address + run.size;
  while (from < end) {
    if (at == contents.end() || at->address > from) {
      return false;
    }
    from = at->address + at->size;
    ++at;
  }
  return true;
}

class Sender {
 public:
  Sender(proto::BulkStream& stream, HostPid from)
      : stream_(stream), from_(from) {}

  Status Image(const CapturedProcess& captured) {
    wire::Image image;
    ToWire(captured, image);
    std::string bytes;
    if (!image.SerializeToString(&bytes) ||
        bytes.size() > memory::kMaxImageSize) {
      return Fail(ErrorCode::kUnsupported, "the image is too large");
    }
    return WriteRecord(stream_, RecordType::kImage,
                       {std::as_bytes(std::span(bytes))});
  }

  // Reads the ids of the files that the receiver wants, and removes the pages
  // that it already has from `memory`.
  Result<std::vector<std::uint32_t>> Wanted(CapturedMemory& memory) {
    SSI_ASSIGN(Record answer, memory::ReadRecord(stream_, buffer_));
    if (answer.type == RecordType::kRetained) {
      SSI_ASSIGN(
          const auto there,
          memory::SendPageHashes(stream_, answer.payload, from_,
                                 SubtractRuns(UniteRuns(memory.contents, {}),
                                              UniteRuns(memory.unreadable, {})),
                                 false));
      memory.contents = SubtractRuns(UniteRuns(memory.contents, {}), there);
      SSI_ASSIGN(answer, memory::ReadRecord(stream_, buffer_));
    }
    if (answer.type != RecordType::kWanted || answer.payload.size() % 4 != 0) {
      return Fail(ErrorCode::kProtocol, "bulk: no list of wanted files");
    }
    return memory::ArrayOf<std::uint32_t>(answer.payload);
  }

  Status File(const FileSource& file) {
    buffer_.resize(PageReader::kBatchSize);
    for (const auto& range : file.ranges) {
      SSI_TRY(FileRange(file, range));
    }
    for (std::size_t i = 0; i < file.memory.size(); ++i) {
      SSI_TRY(MemoryRange(file.id, file.memory[i], file.at[i]));
    }
    return {};
  }

  Status Pages(const CapturedMemory& memory) {
    PageReader reader(from_, memory);
    for (;;) {
      SSI_ASSIGN(auto batch, reader.Next());
      if (!batch) {
        return {};
      }
      sum_.Add(std::as_bytes(std::span(batch->runs)), batch->data);
      SSI_TRY(memory::WritePages(stream_, HomePid{}, *batch));
    }
  }

  Result<SendResult> End() {
    Checksum sum = sum_.Value();
    SSI_TRY(WriteRecord(stream_, RecordType::kEnd, {BytesOf(sum)}));
    SSI_ASSIGN(const Record answer, memory::ReadRecord(stream_, buffer_));
    if (answer.type != RecordType::kAck ||
        answer.payload.size() != sizeof sum) {
      return Fail(ErrorCode::kProtocol,
                  "bulk: no acknowledgement from the receiver");
    }
    return SendResult{sum, sum_.bytes()};
  }

 private:
  Status FileBytes(std::uint32_t id, std::uint64_t offset, std::size_t size) {
    auto contents = std::span(std::as_const(buffer_)).first(size);
    sum_.Add(BytesOf(offset), contents);
    return WriteRecord(stream_, RecordType::kFile,
                       {BytesOf(id), BytesOf(offset), contents});
  }

  Status FileRange(const FileSource& file, const MemoryRun& range) {
    std::uint64_t done = 0;
    while (done < range.size) {
      std::size_t size =
          std::min<std::uint64_t>(buffer_.size(), range.size - done);
      ssize_t n = ::pread(file.fd, buffer_.data(), size,
                          static_cast<off_t>(range.address + done));
      if (n < 0) {
        return FailErrno(errno, "read a mapped file");
      }
      if (n == 0) {
        return {};  // the mapping reaches beyond the end of the file
      }
      SSI_TRY(FileBytes(file.id, range.address + done,
                        static_cast<std::size_t>(n)));
      done += static_cast<std::uint64_t>(n);
    }
    return {};
  }

  Status MemoryRange(std::uint32_t id, const MemoryRun& range,
                     std::uint64_t offset) {
    std::uint64_t done = 0;
    while (done < range.size) {
      std::size_t size =
          std::min<std::uint64_t>(buffer_.size(), range.size - done);
      size = ReadMemoryPrefix(from_, RemoteAddr{range.address + done},
                              std::span(buffer_).first(size));
      if (size == 0) {
        return {};  // pages beyond the end of the file
      }
      SSI_TRY(FileBytes(id, offset + done, size));
      done += size;
    }
    return {};
  }

  proto::BulkStream& stream_;
  HostPid from_;
  Sum sum_;
  std::vector<std::byte> buffer_;
};

class Receiver {
 public:
  Receiver(proto::BulkStream& stream, const std::vector<MemoryRun>& contents,
           const Destination& destination)
      : stream_(stream),
        contents_(contents),
        destination_(destination),
        writer_(destination.process) {}

  Result<SendResult> Run() {
    for (;;) {
      SSI_ASSIGN(const Record record, memory::ReadRecord(stream_, buffer_));
      const auto payload = record.payload;
      switch (record.type) {
        case RecordType::kPages:
          SSI_TRY(Pages(record));
          break;
        case RecordType::kFile:
          SSI_TRY(File(payload));
          break;
        case RecordType::kEnd:
          return End(payload);
        default:
          return Fail(ErrorCode::kProtocol, "bulk: record type {}",
                      static_cast<std::uint32_t>(record.type));
      }
    }
  }

 private:
  Status Pages(const Record& record) {
    SSI_ASSIGN(const auto batch, memory::ParsePagesRecord(record));
    for (const MemoryRun& run : batch.runs) {
      if (!Announced(contents_, run)) {
        return Fail(ErrorCode::kProtocol, "bulk: pages at {:#x}", run.address);
      }
    }
    sum_.Add(std::as_bytes(std::span(batch.runs)), batch.data);
    if (written_ && !destination_.discard_pages) {
      written_ = writer_.Write(batch.runs, batch.data);
      if (!written_ && !destination_.maybe_truncated.empty()) {
        written_ = WriteEachPage(batch);
      }
    }
    return {};
  }

  Status WriteEachPage(const PageBatch& batch) {
    auto data = batch.data;
    for (const MemoryRun& run : batch.runs) {
      for (std::uint64_t done = 0; done < run.size; done += kPageSize) {
        const MemoryRun page{
            run.address + done,
            std::min<std::uint64_t>(kPageSize, run.size - done)};
        Status written = writer_.Write({&page, 1}, data.first(page.size));
        data = data.subspan(page.size);
        if (!written &&
            std::ranges::none_of(
                destination_.maybe_truncated, [&page](const MemoryRun& tail) {
                  return page.address - tail.address < tail.size;
                })) {
          return written;
        }
      }
    }
    return {};
  }

  Status File(std::span<const std::byte> payload) {
    std::uint32_t id = 0;
    std::uint64_t offset = 0;
    if (payload.size() < sizeof id + sizeof offset) {
      return Fail(ErrorCode::kProtocol, "bulk: short file");
    }
    std::memcpy(&id, payload.data(), sizeof id);
    std::memcpy(&offset, payload.data() + sizeof id, sizeof offset);
    payload = payload.subspan(sizeof id + sizeof offset);
    const auto& wanted = destination_.wanted;
    if (std::find(wanted.begin(), wanted.end(), id) == wanted.end()) {
      return Fail(ErrorCode::kProtocol, "bulk: file {} was not asked for", id);
    }
    sum_.Add(BytesOf(offset), payload);
    if (written_) {
      written_ = destination_.write_file(id, offset, payload);
    }
    return {};
  }

  Result<SendResult> End(std::span<const std::byte> payload) {
    Checksum mine = sum_.Value();
    Checksum theirs{};
    if (payload.size() != sizeof theirs) {
      return Fail(ErrorCode::kProtocol, "bulk: bad end");
    }
    std::memcpy(&theirs, payload.data(), sizeof theirs);
    if (mine != theirs) {
      return Fail(ErrorCode::kProtocol, "bulk: the checksum differs");
    }
    SSI_TRY(WriteRecord(stream_, RecordType::kAck, {BytesOf(mine)}));
    SSI_TRY(written_);
    return SendResult{mine, sum_.bytes()};
  }

  proto::BulkStream& stream_;
  const std::vector<MemoryRun>& contents_;
  const Destination& destination_;
  PageWriter writer_;
  Status written_;  // the first write error, if any
  Sum sum_;
  std::vector<std::byte> buffer_;
};

}  // namespace

std::uint64_t SizeOfPages(const CapturedProcess& captured) {
  return SizeOf(captured.memory.contents);
}

std::vector<FileSource> FileSourcesOf(
    const CapturedProcess& captured,
    const std::function<int(const MappedFile&)>& fd) {
  std::vector<FileSource> sources;
  for (const auto& file : captured.image.files) {
    FileSource source;
    source.id = file.id;
    source.fd = fd(file);
    for (const auto& area : captured.image.areas) {
      if (area.file != file.id) {
        continue;
      }
      if (source.fd >= 0) {
        source.ranges.push_back({area.vma.offset, area.vma.size()});
      } else {
        source.memory.push_back({area.vma.start, area.vma.size()});
        source.at.push_back(area.vma.offset);
      }
    }
    sources.push_back(std::move(source));
  }
  return sources;
}

Result<SendResult> StreamImage(proto::BulkStream& stream,
                               const CapturedProcess& captured, HostPid from,
                               const std::vector<FileSource>& files,
                               memory::PreCopySender* pre_copy) {
  SSI_ASSIGN(CapturedMemory memory,
             pre_copy == nullptr ? captured.memory
                                 : pre_copy->EndStaging(stream, captured));
  Sender sender(stream, from);
  SSI_TRY(sender.Image(captured));
  SSI_ASSIGN(auto wanted, sender.Wanted(memory));
  for (std::uint32_t id : wanted) {
    auto file = std::find_if(
        files.begin(), files.end(),
        [id](const FileSource& source) { return source.id == id; });
    if (file == files.end()) {
      return Fail(ErrorCode::kProtocol, "bulk: request for unknown file {}",
                  id);
    }
    SSI_TRY(sender.File(*file));
  }
  SSI_TRY(sender.Pages(memory));
  SSI_ASSIGN(SendResult sent, sender.End());
  sent.frozen_bytes = sent.bytes;
  sent.bytes += pre_copy == nullptr ? 0 : pre_copy->outcome().sent;
  return sent;
}

Result<FirstRecord> ReadFirstRecord(proto::BulkStream& stream) {
  std::vector<std::byte> buffer;
  SSI_ASSIGN(const Record record, memory::ReadRecord(stream, buffer));
  if (record.type == RecordType::kStaging) {
    return memory::ParseStagingRecord(record.payload);
  }
  wire::Image image;
  if (record.type != RecordType::kImage ||
      !image.ParseFromArray(record.payload.data(),
                            static_cast<int>(record.payload.size()))) {
    return Fail(ErrorCode::kProtocol, "bulk: no image");
  }
  SSI_ASSIGN(auto captured, FromWire(image));
  SSI_TRY(AdaptRegisters(captured.image, XsaveLayout::Of(ThisCpu())));
  return captured;
}

Result<CapturedProcess> ReadPreCopiedImage(proto::BulkStream& stream,
                                           const StagingArea& staging,
                                           std::optional<HostPid> into,
                                           Staged& staged) {
  SSI_ASSIGN(staged, memory::ReadPreCopy(stream, staging, into));
  SSI_ASSIGN(FirstRecord first, ReadFirstRecord(stream));
  if (auto* image = std::get_if<CapturedProcess>(&first)) {
    return std::move(*image);
  }
  return Fail(ErrorCode::kProtocol, "bulk: no image");
}

Result<SendResult> ReadContents(proto::BulkStream& stream,
                                const std::vector<MemoryRun>& contents,
                                const Destination& destination) {
  StagingArea targets;
  if (!destination.retained.parts.empty()) {
    for (const MemoryRun& run :
         IntersectRuns(UniteRuns(contents, {}),
                       UniteRuns(destination.retained.Runs(), {}))) {
      targets.parts.push_back({run, run.address});
    }
  }
  SSI_TRY(memory::MatchPageHashes(stream, destination.process,
                                  destination.retained, targets));
  SSI_TRY(WriteRecord(stream, RecordType::kWanted,
                      {std::as_bytes(std::span(destination.wanted))}));
  return Receiver(stream, contents, destination).Run();
}

}  // namespace ssi::migration
