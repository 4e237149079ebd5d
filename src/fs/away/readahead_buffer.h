// Readahead buffer for one file that is served through FUSE. Tracks the ranges
// that were requested from home and the data that has arrived but has not been
// read yet. Used by ServedFile.
#ifndef SSI_FS_AWAY_READAHEAD_BUFFER_H_
#define SSI_FS_AWAY_READAHEAD_BUFFER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace ssi {

struct FileRange {
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  [[nodiscard]] std::uint64_t end() const { return offset + size; }
  bool operator==(const FileRange&) const = default;
};

// The readahead size grows for as long as reads are sequential.
//
// Owner:   ServedFile.
// Threads: one at a time.
class ReadaheadBuffer {
 public:
  // Records a new read and adjusts the readahead size.
  void Begin(const FileRange& read);
  // Returns the ranges to request for this read and for readahead. `end` is the
  // file size.
  std::vector<FileRange> Want(const FileRange& read, std::uint64_t end);
  // Stores the data for a requested range, which is short at end of file.
  void Put(const FileRange& asked, std::string bytes);
  // Returns the data for a read, in pieces, if all of it has arrived.
  [[nodiscard]] std::optional<std::vector<std::string_view>> Find(
      const FileRange& read) const;
  // Drops data that has been read; the kernel caches it from now on.
  void Drop(const FileRange& read);
  // Discards all buffered data.
  void Clear();
  [[nodiscard]] std::uint64_t size() const { return bytes_; }

 private:
  [[nodiscard]] std::vector<FileRange> Missing(const FileRange& range) const;

  std::map<std::uint64_t, std::string> pieces_;   // by offset
  std::map<std::uint64_t, std::uint64_t> asked_;  // offset, size
  std::uint64_t bytes_ = 0;                       // in all pieces
  std::uint64_t next_ = 0;  // offset of the next sequential read
  std::uint64_t ahead_ = 0;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_READAHEAD_BUFFER_H_
