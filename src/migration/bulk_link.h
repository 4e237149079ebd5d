// Event loop interface to a bulk connection, the blocking TLS stream that
// carries memory between nodes. Used by both ends of a process or whole-job
// migration, and by fs/away/file_data_client.h.
#ifndef SSI_MIGRATION_BULK_LINK_H_
#define SSI_MIGRATION_BULK_LINK_H_

#include <functional>
#include <memory>

#include "base/loop.h"
#include "base/result.h"
#include "migration/bulk_task.h"
#include "proto/bulk_stream.h"

namespace ssi::migration {

// Runs one blocking operation on the stream at a time, in its own thread. Each
// callback is called once, from the loop, and may destroy this object. It is
// not called if the operation was cancelled.
//
// Owner:   one end of a session. Destruction cancels the running operation.
// Threads: event loop thread; `work` runs in the bulk thread.
class BulkLink {
 public:
  explicit BulkLink(Loop& loop) : loop_(loop) {}
  ~BulkLink() { Stop(); }
  BulkLink(const BulkLink&) = delete;
  BulkLink& operator=(const BulkLink&) = delete;
  BulkLink(BulkLink&&) = delete;
  BulkLink& operator=(BulkLink&&) = delete;

  // Takes ownership of `stream`, replacing any previous one, and performs the
  // handshake.
  void Open(std::unique_ptr<proto::BulkStream> stream,
            std::function<void(Status)> opened);
  void Run(std::function<void(proto::BulkStream&)> work,
           std::function<void()> done);
  // Like Run(), for work that lasts as long as the connection and so must never
  // fall back to the event loop.
  Status RunInThread(std::function<void(proto::BulkStream&)> work,
                     std::function<void()> done);
  // Cancels the running operation, which makes the stream unusable. Returns
  // false if none was running.
  bool Stop();
  // Joins the last operation's thread so that the caller can fork. The link
  // must be idle.
  void Join() { task_.reset(); }
  // Calls `then` as soon as Good() is true: now, or after a successful Open().
  void WhenGood(std::function<void()> then);
  // Marks the link unusable. A running operation continues to completion.
  void MarkBroken() { good_ = false; }

  // Returns true if the handshake is done and the stream is intact.
  [[nodiscard]] bool Good() const { return good_; }
  [[nodiscard]] bool Busy() const { return busy_; }
  // Returns true if the link has a stream that is no longer usable.
  [[nodiscard]] bool IsBroken() const { return stream_ && !good_ && !busy_; }
  // Returns the number of bytes transferred in both directions.
  [[nodiscard]] std::uint64_t BytesTransferred() const {
    return stream_ ? stream_->BytesTransferred() : 0;
  }
  // Returns true if the link is good and idle, and the peer has not closed it.
  [[nodiscard]] bool StillGood() const {
    return good_ && !busy_ && stream_->IsPeerConnected();
  }

 private:
  Loop& loop_;
  std::unique_ptr<proto::BulkStream> stream_;
  std::unique_ptr<BulkTask> task_;
  std::function<void()> when_good_;
  bool good_ = false;
  bool busy_ = false;
};

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_BULK_LINK_H_
