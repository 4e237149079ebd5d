#include "integration/fs/late_directory.h"

#include <fcntl.h>
#include <linux/fuse.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <thread>
#include <vector>

#include <fmt/format.h>

#include "integration/fs/two_nodes.h"
#include "support/child.h"

namespace ssi::test {

namespace {

class Server {
 public:
  Server(int device, std::string backing, std::chrono::milliseconds late)
      : device_(device), backing_(std::move(backing)), late_(late) {}

  void Serve() {
    alignas(fuse_in_header) std::array<char, 1 << 17> request;
    while (::read(device_, request.data(), request.size()) > 0) {
      const auto* head = reinterpret_cast<fuse_in_header*>(request.data());
      Answer(*head, request.data() + sizeof(*head));
    }
  }

 private:
  void Answer(const fuse_in_header& head, const char* body) {
    switch (head.opcode) {
      case FUSE_INIT: {
        fuse_init_out out{};
        out.major = FUSE_KERNEL_VERSION;
        out.minor = 31;
        out.max_write = 4096;
        return Reply(head, &out, sizeof out);
      }
      case FUSE_LOOKUP: {
        fuse_entry_out out{};
        names_.emplace_back(body);
        out.nodeid = FUSE_ROOT_ID + names_.size();
        auto attributes = Look(out.nodeid);
        out.attr = attributes.value_or(fuse_attr());
        return attributes ? Reply(head, &out, sizeof out) : Fail(head, ENOENT);
      }
      case FUSE_GETATTR: {
        fuse_attr_out out{};
        auto attributes = Look(head.nodeid);
        out.attr = attributes.value_or(fuse_attr());
        return attributes ? Reply(head, &out, sizeof out) : Fail(head, ENOENT);
      }
      case FUSE_OPEN:
      case FUSE_OPENDIR: {
        const fuse_open_out out{};
        return Reply(head, &out, sizeof out);
      }
      case FUSE_READ:
        return Read(head, *reinterpret_cast<const fuse_read_in*>(body));
      case FUSE_RELEASE:
      case FUSE_RELEASEDIR:
        return Reply(head, nullptr, 0);
      case FUSE_FORGET:
      case FUSE_BATCH_FORGET:
      case FUSE_INTERRUPT:
        return;
      default:
        return Fail(head, ENOSYS);
    }
  }

  [[nodiscard]] std::string PathOf(std::uint64_t node) const {
    return node == FUSE_ROOT_ID
               ? backing_
               : backing_ + "/" + names_.at(node - FUSE_ROOT_ID - 1);
  }

  [[nodiscard]] std::optional<fuse_attr> Look(std::uint64_t node) const {
    struct stat info {};
    if (::stat(PathOf(node).c_str(), &info) != 0) {
      return std::nullopt;
    }
    timespec now{};
    ::clock_gettime(CLOCK_REALTIME, &now);
    const auto age =
        std::chrono::seconds(now.tv_sec - info.st_ctim.tv_sec) +
        std::chrono::nanoseconds(now.tv_nsec - info.st_ctim.tv_nsec);
    if (node != FUSE_ROOT_ID && age < late_) {
      return std::nullopt;
    }
    fuse_attr attributes{};
    attributes.ino = 1000 + node;
    attributes.size = static_cast<std::uint64_t>(info.st_size);
    attributes.mode = info.st_mode;
    attributes.nlink = 1;
    attributes.uid = info.st_uid;
    attributes.gid = info.st_gid;
    return attributes;
  }

  void Read(const fuse_in_header& head, const fuse_read_in& in) const {
    std::vector<char> data(in.size);
    const int fd = ::open(PathOf(head.nodeid).c_str(), O_RDONLY | O_CLOEXEC);
    const ssize_t n =
        ::pread(fd, data.data(), data.size(), static_cast<off_t>(in.offset));
    ::close(fd);
    Reply(head, data.data(), static_cast<std::size_t>(n < 0 ? 0 : n));
  }

  void Reply(const fuse_in_header& head, const void* data,
             std::size_t size) const {
    Write({static_cast<std::uint32_t>(sizeof(fuse_out_header) + size), 0,
           head.unique},
          data, size);
  }
  void Fail(const fuse_in_header& head, int error) const {
    Write({sizeof(fuse_out_header), -error, head.unique}, nullptr, 0);
  }
  void Write(const fuse_out_header& head, const void* data,
             std::size_t size) const {
    std::vector<char> message(sizeof head + size);
    std::memcpy(message.data(), &head, sizeof head);
    if (size > 0) {
      std::memcpy(message.data() + sizeof head, data, size);
    }
    (void)!::write(device_, message.data(), message.size());
  }

  int device_;
  std::string backing_;
  std::chrono::milliseconds late_;
  std::vector<std::string> names_;
};

// The descriptor of the mount; -1: none.
int Mount(const std::string& directory) {
  const int device = ::open("/dev/fuse", O_RDWR | O_CLOEXEC);
  const std::string options =
      fmt::format("fd={},rootmode=40000,user_id={},group_id={}", device,
                  ::geteuid(), ::getegid());
  return device >= 0 && ::mount("nobody", directory.c_str(), "fuse", 0,
                                options.c_str()) == 0
             ? device
             : -1;
}

}  // namespace

void SkipWithoutFuse() {
  SkipWithoutMounts();
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not use /dev/fuse");
  }
}

bool MountLate(const std::string& backing, const std::string& directory,
               std::chrono::milliseconds late) {
  const int device = Mount(directory);
  if (device < 0) {
    return false;
  }
  std::thread([server = Server(device, backing, late)]() mutable {
    server.Serve();
  }).detach();
  return true;
}

bool MountHanging(const std::string& directory) {
  return Mount(directory) >= 0;
}

}  // namespace ssi::test
