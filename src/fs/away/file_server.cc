#define FUSE_USE_VERSION 312  // NOLINT: libfuse's name
#include "fs/away/file_server.h"

#include <fuse3/fuse_lowlevel.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <mutex>
#include <thread>
#include <utility>

#include "base/files.h"
#include "base/worker_threads.h"

namespace ssi {

namespace {

// In seconds.
constexpr double kAttributeTimeout = 1e6;

fuse_req_t RequestOf(ServedFile::Request request) {
  return reinterpret_cast<fuse_req_t>(request);  // NOLINT: it was one
}
ServedFile::Request NumberOf(fuse_req_t request) {
  return reinterpret_cast<ServedFile::Request>(request);
}

struct stat StatOf(fuse_ino_t inode, std::uint64_t size) {
  struct stat info {};
  info.st_ino = inode;
  info.st_mode = S_IFREG | S_IRUSR;
  info.st_nlink = 1;
  info.st_uid = ::geteuid();
  info.st_gid = ::getegid();
  info.st_size = static_cast<off_t>(size);
  return info;
}

}  // namespace

class FileServer::Session {
 public:
  explicit Session(Loop& loop) : loop_(loop) {}
  ~Session() {
    if (thread_.joinable()) {
      stop_.in.Reset();
      thread_.join();
    }
    for (auto& [inode, file] : files_) {
      file->served().End(EIO);
    }
    if (session_ != nullptr) {
      ::fuse_session_destroy(session_);
    }
  }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;
  Session(Session&&) = delete;
  Session& operator=(Session&&) = delete;

  Status Start(UniqueFd device);

  std::uint64_t Add(std::uint64_t size, std::string begin, Hooks hooks);
  // Calls `what` with the file if it exists.
  template <typename What>
  void With(fuse_ino_t file, What what) {
    const std::scoped_lock lock(mutex_);
    if (auto found = files_.find(file); found != files_.end()) {
      what(*found->second);
    }
  }
  void InvalidateEntry(fuse_ino_t file);
  void TrimBuffers(std::uint64_t limit);
  void Remove(fuse_ino_t file);
  bool RemoveIfClosed(fuse_ino_t file);

 private:
  // Called with the mutex held.
  class File : public ServedFile::Callbacks {
   public:
    File(fuse_ino_t inode, std::uint64_t size, std::string begin, Hooks hooks)
        : inode_(inode),
          hooks_(std::make_shared<const Hooks>(std::move(hooks))),
          served_(*this, size, std::move(begin)) {}

    [[nodiscard]] ServedFile& served() { return served_; }
    [[nodiscard]] std::shared_ptr<const Hooks> hooks() const { return hooks_; }
    std::uint64_t lookups = 0;  // the kernel's FUSE lookup count

    void Ask(const ServedFile::Question& question) override {
      hooks_->fetch(inode_, question);
    }
    void Give(ServedFile::Request to,
              const std::vector<std::string_view>& bytes) override {
      std::vector<iovec> parts;
      for (const auto& one : bytes) {
        // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast): only read
        parts.push_back({const_cast<char*>(one.data()), one.size()});
      }
      ::fuse_reply_iov(RequestOf(to), parts.data(),
                       static_cast<int>(parts.size()));
    }
    void GivePosition(ServedFile::Request to, std::uint64_t position) override {
      ::fuse_reply_lseek(RequestOf(to), static_cast<off_t>(position));
    }
    void Fail(ServedFile::Request to, int error) override {
      ::fuse_reply_err(RequestOf(to), error);
    }

   private:
    fuse_ino_t inode_;
    std::shared_ptr<const Hooks> hooks_;
    ServedFile served_;
  };

  // Runs the `closed` hook on the event loop if the file still exists then.
  void NotifyClosed(fuse_ino_t file);
  void Forget(fuse_ino_t inode, std::uint64_t lookups);

  static Session& Of(fuse_req_t request) {
    return *static_cast<Session*>(::fuse_req_userdata(request));
  }
  // `what` answers the request.
  template <typename What>
  static void Answer(fuse_req_t request, fuse_ino_t inode, What what);
  static fuse_lowlevel_ops Operations();
  static ssize_t Receive(int device, void* buffer, std::size_t size,
                         void* session);

  Loop& loop_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  fuse_session* session_ = nullptr;
  Pipe stop_;  // closing it stops the thread
  std::thread thread_;

  std::mutex mutex_;
  std::map<fuse_ino_t, std::unique_ptr<File>> files_;  // guarded by mutex_
  fuse_ino_t last_ = FUSE_ROOT_ID;                     // guarded by mutex_
};

// ---- FUSE requests ----------------------------------------------------------

template <typename What>
void FileServer::Session::Answer(fuse_req_t request, fuse_ino_t inode,
                                 What what) {
  bool there = false;
  Of(request).With(inode, [&](File& file) {
    there = true;
    what(file);
  });
  if (!there) {
    ::fuse_reply_err(request, ESTALE);
  }
}

fuse_lowlevel_ops FileServer::Session::Operations() {
  fuse_lowlevel_ops operations{};
  operations.lookup = [](fuse_req_t request, fuse_ino_t, const char* name) {
    const auto inode = ParseNumber<fuse_ino_t>(name).value_or(0);
    Answer(request, inode, [&](File& file) {
      fuse_entry_param entry{};
      entry.ino = inode;
      entry.attr = StatOf(inode, file.served().size());
      entry.attr_timeout = kAttributeTimeout;
      ++file.lookups;
      ::fuse_reply_entry(request, &entry);
    });
  };
  operations.forget = [](fuse_req_t request, fuse_ino_t inode,
                         std::uint64_t lookups) {
    Of(request).Forget(inode, lookups);
    ::fuse_reply_none(request);
  };
  operations.getattr = [](fuse_req_t request, fuse_ino_t inode,
                          fuse_file_info*) {
    if (inode == FUSE_ROOT_ID) {
      struct stat root {};
      root.st_ino = inode;
      root.st_mode = S_IFDIR | S_IXUSR;
      ::fuse_reply_attr(request, &root, kAttributeTimeout);
      return;
    }
    Answer(request, inode, [&](File& file) {
      const struct stat info = StatOf(inode, file.served().size());
      ::fuse_reply_attr(request, &info, kAttributeTimeout);
    });
  };
  operations.open = [](fuse_req_t request, fuse_ino_t, fuse_file_info*) {
    ::fuse_reply_err(request, ENOSYS);  // the kernel need not ask again
  };
  operations.read = [](fuse_req_t request, fuse_ino_t inode, std::size_t size,
                       off_t offset, fuse_file_info*) {
    const FileRange range{static_cast<std::uint64_t>(offset), size};
    Answer(request, inode, [&](File& file) {
      const bool outsider = ::fuse_req_ctx(request)->pid == 0;
      const auto& reachable = file.hooks()->reachable;
      if (outsider && reachable && !reachable()) {
        ::fuse_reply_err(request, EIO);
      } else {
        file.served().Read(NumberOf(request), range, outsider);
      }
    });
  };
  operations.lseek = [](fuse_req_t request, fuse_ino_t inode, off_t offset,
                        int whence, fuse_file_info*) {
    Answer(request, inode, [&](File& file) {
      file.served().Seek(NumberOf(request), static_cast<std::uint64_t>(offset),
                         whence);
    });
  };
  return operations;
}

void FileServer::Session::Forget(fuse_ino_t inode, std::uint64_t lookups) {
  With(inode, [&](File& file) {
    file.lookups -= std::min(file.lookups, lookups);
    if (file.lookups == 0) {
      NotifyClosed(inode);
    }
  });
}

// ---- FUSE thread ------------------------------------------------------------

ssize_t FileServer::Session::Receive(int device, void* buffer, std::size_t size,
                                     void* session) {
  std::array<pollfd, 2> ready{
      {{device, POLLIN, 0},
       {static_cast<Session*>(session)->stop_.out.get(), POLLIN, 0}}};
  while (::poll(ready.data(), ready.size(), -1) < 0 && errno == EINTR) {
  }
  if (ready[1].revents != 0) {
    errno = ENODEV;  // as if unmounted
    return -1;
  }
  return ::read(device, buffer, size);
}

Status FileServer::Session::Start(UniqueFd device) {
  SSI_ASSIGN(stop_, MakePipe());
  std::array<char, 4> name{"ssi"};
  std::array<char*, 2> arguments{name.data(), nullptr};
  fuse_args options = FUSE_ARGS_INIT(1, arguments.data());
  const fuse_lowlevel_ops operations = Operations();
  session_ = ::fuse_session_new(&options, &operations, sizeof operations, this);
  ::fuse_opt_free_args(&options);
  fuse_custom_io io{};
  io.read = Receive;
  io.writev = [](int to, iovec* parts, int count, void*) {
    return ::writev(to, parts, count);
  };
  if (session_ == nullptr ||
      ::fuse_session_custom_io(session_, &io, device.get()) != 0) {
    return Fail(ErrorCode::kUnsupported, "cannot create a FUSE session");
  }
  (void)device.Release();
  SSI_ASSIGN(thread_, StartThreadWithSignalsBlocked(
                          [this] { (void)::fuse_session_loop(session_); }));
  return {};
}

void FileServer::Session::NotifyClosed(fuse_ino_t file) {
  loop_.Post([this, alive = std::weak_ptr(alive_), file] {
    std::shared_ptr<const Hooks> hooks;
    if (alive.lock()) {
      With(file, [&](File& there) { hooks = there.hooks(); });
    }
    if (hooks && hooks->closed) {
      hooks->closed();
    }
  });
}

// ---- served files -----------------------------------------------------------

std::uint64_t FileServer::Session::Add(std::uint64_t size, std::string begin,
                                       Hooks hooks) {
  const std::scoped_lock lock(mutex_);
  ++last_;
  files_[last_] =
      std::make_unique<File>(last_, size, std::move(begin), std::move(hooks));
  return last_;
}

void FileServer::Session::InvalidateEntry(fuse_ino_t file) {
  const std::string name = std::to_string(file);
  ::fuse_lowlevel_notify_inval_entry(session_, FUSE_ROOT_ID, name.c_str(),
                                     name.size());
}

void FileServer::Session::TrimBuffers(std::uint64_t limit) {
  const std::scoped_lock lock(mutex_);
  for (auto file = files_.rbegin(); file != files_.rend(); ++file) {
    limit -= std::min(limit, file->second->served().TrimBuffer(limit));
  }
}

void FileServer::Session::Remove(fuse_ino_t file) {
  With(file, [](File& there) { there.served().End(EIO); });
  const std::scoped_lock lock(mutex_);
  files_.erase(file);
}

bool FileServer::Session::RemoveIfClosed(fuse_ino_t file) {
  const std::scoped_lock lock(mutex_);
  auto found = files_.find(file);
  if (found == files_.end() || found->second->lookups != 0) {
    return false;
  }
  files_.erase(found);
  return true;
}

FileServer::FileServer(std::unique_ptr<Session> session)
    : session_(std::move(session)) {}
FileServer::~FileServer() = default;

Result<std::shared_ptr<FileServer>> FileServer::Start(Loop& loop,
                                                      UniqueFd device) {
  auto session = std::make_unique<Session>(loop);
  SSI_TRY(session->Start(std::move(device)));
  return std::shared_ptr<FileServer>(new FileServer(std::move(session)));
}

std::uint64_t FileServer::Add(std::uint64_t size, std::string begin,
                              Hooks hooks) {
  return session_->Add(size, std::move(begin), std::move(hooks));
}

void FileServer::OnOpened(std::uint64_t file) {
  session_->InvalidateEntry(file);
}

void FileServer::Reply(std::uint64_t file, std::uint64_t question,
                       ServedFile::Answer answer) {
  session_->With(file, [&](auto& there) {
    there.served().Reply(question, std::move(answer));
  });
}

void FileServer::FailOutsiders(std::uint64_t file) {
  session_->With(file, [](auto& there) { there.served().FailOutsiders(EIO); });
}

void FileServer::TrimBuffers(std::uint64_t limit) {
  session_->TrimBuffers(limit);
}

void FileServer::Remove(std::uint64_t file) {
  session_->Remove(file);
}

bool FileServer::RemoveIfClosed(std::uint64_t file) {
  return session_->RemoveIfClosed(file);
}

}  // namespace ssi
