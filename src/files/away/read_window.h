#ifndef SSI_FILES_AWAY_READ_WINDOW_H_
#define SSI_FILES_AWAY_READ_WINDOW_H_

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

// The bytes of one file that have been fetched and not been read yet, and those
// that are on their way. Who reads in order finds them there: the longer that
// goes on, the more is asked for ahead.
//
// Owner:   a file of a FileServer.
// Threads: one at a time.
class ReadWindow {
 public:
  // Somebody begins to read there.
  void Begin(const FileRange& read);
  // What is to be asked for, so that this read can be served and the next ones
  // are. `end`: of the file.
  std::vector<FileRange> Want(const FileRange& read, std::uint64_t end);
  // What was asked for has come; fewer bytes where the file ends.
  void Put(const FileRange& asked, std::string bytes);
  // The bytes of a read, in pieces, if all of them have come.
  [[nodiscard]] std::optional<std::vector<std::string_view>> Find(
      const FileRange& read) const;
  // They have been read: who asked keeps them.
  void Drop(const FileRange& read);
  // What has come is of no use any more.
  void Clear();

 private:
  [[nodiscard]] std::vector<FileRange> Missing(const FileRange& range) const;

  std::map<std::uint64_t, std::string> pieces_;   // by their offsets
  std::map<std::uint64_t, std::uint64_t> asked_;  // offset, size
  std::uint64_t bytes_ = 0;                       // in all pieces
  std::uint64_t next_ = 0;  // where a read in order goes on
  std::uint64_t ahead_ = 0;
};

}  // namespace ssi

#endif  // SSI_FILES_AWAY_READ_WINDOW_H_
