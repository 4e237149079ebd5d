#include "fs/mount/file_host.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "base/fd_reserve.h"
#include "base/loop.h"
#include "base/message_socket.h"
#include "base/worker_threads.h"
#include "fs/mount/file_calls.h"
#include "fs/mount/message_memory.h"
#include "proto/bulk_message.h"
#include "proto/bulk_stream.h"
#include "proto/key.h"
#include "proto/message.h"
#include "proto/session_context.h"

namespace ssi::mfs {

namespace {

using namespace std::chrono_literals;

// Time to linger without connections; the client may be about to reconnect.
constexpr Nanos kIdleLimit = 60s;

// Owner:   RunFileHost.
// Threads: event loop thread, except for Serve(): one thread per connection.
class FileHost {
 public:
  explicit FileHost(UniqueFd socket)
      : daemon_(
            loop_, std::move(socket),
            [this](std::span<const std::byte> data, std::vector<UniqueFd> fds) {
              OnMessage(data, std::move(fds));
            },
            [this] { loop_.stop(); }),
        idle_timer_(loop_) {
    EndIfIdle();
  }

  void Run() { loop_.run(); }

 private:
  void OnMessage(std::span<const std::byte> data, std::vector<UniqueFd> fds) {
    wire::GuestMessage message;
    if (!proto::DecodeMessage(data, message)) {
      return;
    }
    if (message.has_session() &&
        message.session().key().size() == proto::kKeySize) {
      const auto bytes = std::as_bytes(std::span(message.session().key()));
      key_ = proto::Key::FromBytes(bytes.first<proto::kKeySize>());
    } else if (message.has_connection() && fds.size() == 1 && key_) {
      if (auto status = Connect(message.connection(), std::move(fds[0]));
          !status) {
        spdlog::warn("file connection: {}", status.error().message);
      }
    }
  }

  Status Connect(const wire::GuestConnection& connection, UniqueFd socket) {
    SSI_ASSIGN(auto context, ContextOf(connection, *key_));
    SSI_ASSIGN(auto made,
               proto::BulkStream::Server(std::move(socket), context));
    idle_timer_.Stop();
    ++connections_;
    std::shared_ptr<proto::BulkStream> stream = std::move(made);
    WorkerThreads::Start([this, stream] {
      Serve(*stream);
      loop_.Post([this] {
        --connections_;
        EndIfIdle();
      });
    });
    return {};
  }

  void Serve(proto::BulkStream& stream) {
    wire::FileCall call;
    auto status = stream.Handshake();
    while (status && proto::ReceiveMessage(stream, call)) {
      status = proto::SendMessage(stream, calls_.Make(call));
      if (call.names_entry() && !is_releasing_.exchange(true)) {
        loop_.Post([this] { ReleaseHeldFiles(); });
      }
    }
  }

  void ReleaseHeldFiles() {
    is_releasing_ = false;
    if (calls_.files().ReleaseHeld(SystemClock().Monotonic() -
                                   ServedFiles::kHoldingTime)) {
      is_releasing_ = true;
      release_timer_.Start(ServedFiles::kHoldingTime,
                           [this] { ReleaseHeldFiles(); });
    }
  }

  void EndIfIdle() {
    if (connections_ == 0) {
      idle_timer_.Start(kIdleLimit, [this] { loop_.stop(); });
    }
  }

  Loop loop_;
  MessageSocket daemon_;
  Timer idle_timer_;
  Timer release_timer_{loop_};
  std::atomic<bool> is_releasing_ = false;
  std::optional<proto::Key> key_;
  int connections_ = 0;
  FileCalls calls_;
};

}  // namespace

int RunFileHost(int socket) {
  UniqueFd own(socket);
  ::fcntl(own.get(), F_SETFD, FD_CLOEXEC);
  ::umask(0);  // the creator's umask is already applied
  RetainFreedMemory();
  RaiseFileLimit();
  FileHost host(std::move(own));
  host.Run();
  // Threads may still wait for a disk.
  ::_exit(0);
}

}  // namespace ssi::mfs
