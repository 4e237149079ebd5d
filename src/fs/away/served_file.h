// Request handling for one file of the FUSE FileServer. Answers the kernel's
// reads and lseeks from a readahead buffer, and requests missing data from
// home. Does no I/O itself; FileServer supplies the callbacks.
#ifndef SSI_FS_AWAY_SERVED_FILE_H_
#define SSI_FS_AWAY_SERVED_FILE_H_

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "fs/away/readahead_buffer.h"

namespace ssi {

// The file must be regular and must not change.
//
// Owner:      FileServer.
// Threads:    one at a time.
// Invariants: each request is answered exactly once.
class ServedFile {
 public:
  struct Question {
    enum class Kind : std::uint8_t { kBytes, kSeek };
    Kind kind = Kind::kBytes;
    std::uint64_t id = 0;
    FileRange range{};  // kSeek uses only the offset
    int whence = 0;     // SEEK_DATA, SEEK_HOLE
  };
  struct Answer {
    int error = 0;               // errno
    std::string bytes{};         // short if the file has shrunk
    std::uint64_t position = 0;  // result of kSeek
  };

  using Request = std::uint64_t;
  class Callbacks {
   public:
    Callbacks() = default;
    virtual ~Callbacks() = default;
    Callbacks(const Callbacks&) = delete;
    Callbacks& operator=(const Callbacks&) = delete;
    Callbacks(Callbacks&&) = delete;
    Callbacks& operator=(Callbacks&&) = delete;

    virtual void Ask(const Question& question) = 0;
    virtual void Give(Request to,
                      const std::vector<std::string_view>& bytes) = 0;
    virtual void GivePosition(Request to, std::uint64_t position) = 0;
    virtual void Fail(Request to, int error) = 0;
  };

  // `begin` holds the file's first bytes, as far as they are known.
  ServedFile(Callbacks& callbacks, std::uint64_t size, std::string begin);

  // `outsider`: the reader is outside the sandbox and cannot wait for a lost
  // connection to return.
  void Read(Request by, const FileRange& range, bool outsider = false);
  void FailOutsiders(int error);
  void Seek(Request by, std::uint64_t from, int whence);
  void Reply(std::uint64_t question, Answer answer);
  // Empties an idle buffer of more than `limit` bytes. Returns what is left.
  std::uint64_t TrimBuffer(std::uint64_t limit);
  // Fails all pending requests; no more replies will arrive.
  void End(int error);
  [[nodiscard]] std::uint64_t size() const { return size_; }

 private:
  struct Asked {
    Question question;
    Request by = 0;  // for kSeek
  };
  struct Waiting {
    Request by = 0;
    FileRange range;
    bool outsider = false;
  };

  void Ask(Question question, Request by);
  void Serve();
  void FailOverlapping(const FileRange& range, int error);

  Callbacks& callbacks_;
  std::uint64_t size_;
  ReadaheadBuffer window_;
  std::vector<Waiting> waiting_;
  std::map<std::uint64_t, Asked> asked_;
  std::uint64_t questions_ = 0;
};

}  // namespace ssi

#endif  // SSI_FS_AWAY_SERVED_FILE_H_
