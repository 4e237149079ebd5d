// Pre-copy while the kernel fills a buffer that it has pinned: a read from a
// FUSE file with direct_io, whose answer the test holds back.
#define FUSE_USE_VERSION 31  // NOLINT: libfuse's name
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstring>
#include <semaphore>
#include <thread>

#include <catch2/catch.hpp>

#include "checkpoint/processes/held_process.h"
#include "migration/memory/pre_copy_rounds.h"
#include "process/memory/memory_runs.h"
#include "support/child.h"

namespace ssi::test {
namespace {

constexpr std::size_t kAreaSize = 4 << 20;
constexpr std::size_t kReadSize = 4096;

// Every path but the root is a file. Each read waits for Answer().
class SlowFileSystem {
 public:
  SlowFileSystem() {
    fuse_operations operations{};
    operations.getattr = [](const char* path, struct stat* info,
                            fuse_file_info*) {
      info->st_mode = path[1] == '\0' ? S_IFDIR | 0555 : S_IFREG | 0444;
      info->st_size = kReadSize;
      return 0;
    };
    operations.open = [](const char*, fuse_file_info* file) {
      file->direct_io = 1;
      return 0;
    };
    operations.read = [](const char*, char* to, std::size_t size, off_t,
                         fuse_file_info*) {
      auto& self =
          *static_cast<SlowFileSystem*>(::fuse_get_context()->private_data);
      self.asked_.release();
      self.may_answer_.acquire();
      std::memset(to, 7, size);
      return static_cast<int>(size);
    };
    std::array<char, 5> name{"slow"};
    std::array<char*, 2> arguments{name.data(), nullptr};
    fuse_args options = FUSE_ARGS_INIT(1, arguments.data());
    fuse_ = ::fuse_new(&options, &operations, sizeof operations, this);
    ::fuse_opt_free_args(&options);
    if (::fuse_mount(fuse_, point_.path().c_str()) != 0) {
      SkipTest("this user cannot mount a FUSE file system");
    }
    server_ = std::thread([this] { ::fuse_loop(fuse_); });
  }
  ~SlowFileSystem() {
    may_answer_.release();
    Spawn unmount;
    unmount.command = {"fusermount3", "-uz", point_.path()};
    (void)RunToEnd(unmount);
    server_.join();
    ::fuse_unmount(fuse_);
    ::fuse_destroy(fuse_);
  }
  SlowFileSystem(const SlowFileSystem&) = delete;
  SlowFileSystem& operator=(const SlowFileSystem&) = delete;

  [[nodiscard]] std::string file() const { return point_.path() + "/file"; }
  void AwaitRead() { asked_.acquire(); }
  void Answer() { may_answer_.release(); }

 private:
  TemporaryDirectory point_;
  std::counting_semaphore<> asked_{0};
  std::counting_semaphore<> may_answer_{0};
  fuse* fuse_ = nullptr;
  std::thread server_;
};

[[noreturn]] void ReadInto(void* area, const char* path) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  (void)::raise(SIGSTOP);
  const iovec buffer{area, kReadSize};
  (void)!::preadv(::open(path, O_RDONLY | O_CLOEXEC), &buffer, 1, 0);
  (void)::raise(SIGSTOP);
  ::_exit(0);
}

DirtyPageTracker Track(HostPid stopped) {
  auto held = checkpoint::HeldProcess::Hold(stopped);
  REQUIRE(held);
  auto tracker = DirtyPageTracker::Begin((*held)->calls(), stopped);
  REQUIRE(tracker);
  return *std::move(tracker);
}

TEST_CASE("a page that a pending read has pinned is sent again") {
  SlowFileSystem slow;
  const std::string file = slow.file();
  void* area = ::mmap(nullptr, kAreaSize, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  const pid_t child = ::fork();
  if (child == 0) {
    ReadInto(area, file.c_str());
  }
  ::waitpid(child, nullptr, WUNTRACED);
  PreCopyRounds rounds(Track(HostPid{child}));
  ::kill(child, SIGCONT);

  slow.AwaitRead();
  (void)rounds.Take();  // write-protects the pinned page
  slow.Answer();
  ::waitpid(child, nullptr, WUNTRACED);
  const std::vector<MemoryRun> buffer = {
      {reinterpret_cast<std::uint64_t>(area), kReadSize}};
  CHECK(SubtractRuns(buffer, rounds.Take().written).empty());

  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  ::munmap(area, kAreaSize);
}

}  // namespace
}  // namespace ssi::test
