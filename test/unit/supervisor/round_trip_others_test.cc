// Calls about other processes against the kernel: a child, and this process
// where it takes itself for another one.
#include <fcntl.h>
#include <linux/kcmp.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <vector>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "unit/supervisor/round_trip.h"

namespace ssi::supervisor {
namespace {

std::vector<std::byte> FarBytes(std::size_t size) {
  std::vector<std::byte> bytes(size);
  for (std::size_t i = 0; i < size; ++i) {
    bytes[i] = static_cast<std::byte>(i * 7 + i / 251);
  }
  return bytes;
}

TEST_CASE("memory of a process, in any pieces", "[round]") {
  RoundTrip call;
  constexpr std::size_t kSize = 3'000'000;  // several calls
  const auto far = FarBytes(kSize);
  // The two sides are cut differently.
  auto cut = [](const std::byte* at, std::size_t part) {
    std::vector<iovec> vectors;
    for (std::size_t i = 0; i < kSize; i += part) {
      vectors.push_back(
          {const_cast<std::byte*>(at) + i, std::min(part, kSize - i)});
    }
    return vectors;
  };
  std::vector<std::byte> near(kSize);
  auto remote = cut(far.data(), 70'001);
  auto local = cut(near.data(), 9'973);
  CHECK(call(SYS_process_vm_readv, ::getpid(), local.data(), local.size(),
             remote.data(), remote.size(),
             0) == static_cast<std::int64_t>(kSize));
  CHECK(call.pieces == 3);
  CHECK(near == far);
  std::vector<std::byte> copy(kSize);
  remote = cut(copy.data(), 70'001);
  CHECK(call(SYS_process_vm_writev, ::getpid(), local.data(), local.size(),
             remote.data(), remote.size(),
             0) == static_cast<std::int64_t>(kSize));
  CHECK(copy == far);
}

TEST_CASE("memory of a process: what is refused", "[round]") {
  RoundTrip call;
  EdgePage edge;
  std::array<std::byte, 16> near{};
  iovec local{near.data(), near.size()};
  // The second half is not there.
  iovec remote{edge.Last(8), 16};
  auto same = [&call](int nr, const CallArgs& args) {
    INFO("call " << nr);
    CHECK(call.Call(nr, args) == RawCall(nr, args));
  };
  for (int nr : {SYS_process_vm_readv, SYS_process_vm_writev}) {
    auto pid = Word(::getpid());
    same(nr, {pid, Word(&local), 1, Word(&remote), 1, 0});
    same(nr, {pid, Word(&local), 1, Word(&remote), 1, 1});
    same(nr, {pid, Word(&local), 1, Word(edge.Bad()), 1, 0});
    same(nr, {pid, Word(edge.Bad()), 1, Word(&remote), 1, 0});
    same(nr, {pid, Word(&local), 1, Word(&remote), 1025, 0});
    same(nr, {pid, Word(&local), 0, Word(&remote), 1, 0});
    same(nr, {pid, Word(&local), 1, Word(&remote), 0, 0});
    same(nr, {0x7fffffff, Word(&local), 1, Word(&remote), 1, 0});
  }
}

TEST_CASE("pidfds", "[round]") {
  RoundTrip call;
  pid_t child = ::fork();
  if (child == 0) {
    for (;;) {
      ::pause();
    }
  }
  std::int64_t fd = call(SYS_pidfd_open, child, 0);
  REQUIRE(fd >= 0);
  UniqueFd owned(static_cast<int>(fd));
  CHECK(call(SYS_pidfd_open, -1, 0) == -EINVAL);
  siginfo_t info{};
  info.si_signo = SIGKILL;
  info.si_code = SI_QUEUE;
  CHECK(call(SYS_pidfd_send_signal, fd, 0, std::uint64_t{0}, 0) == 0);
  CHECK(call(SYS_pidfd_send_signal, fd, SIGUSR1, &info, 0) == -EINVAL);
  std::int64_t copy = call(SYS_pidfd_getfd, fd, 0, 0);
  CHECK((copy >= 0 || copy == -EPERM || copy == -EBADF));
  if (copy >= 0) {
    ::close(static_cast<int>(copy));
  }
  iovec anywhere{&info, 4096};
  CallArgs advise{Word(fd), Word(&anywhere), 1, 20 /* MADV_COLD */, 0};
  CHECK(call.Call(SYS_process_madvise, advise) ==
        RawCall(SYS_process_madvise, advise));
  CHECK(call(SYS_process_mrelease, fd, 0) == -EINVAL);
  CHECK(call(SYS_pidfd_send_signal, fd, SIGKILL, &info, 0) == 0);
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(WTERMSIG(status) == SIGKILL);
}

TEST_CASE("kcmp compares kernel objects", "[round]") {
  RoundTrip call;
  auto self = Word(::getpid());
  for (std::uint64_t type : {KCMP_FILE, KCMP_VM, KCMP_FILES, KCMP_FS,
                             KCMP_SIGHAND, KCMP_IO, KCMP_SYSVSEM}) {
    CallArgs args{self, self, type, 1, 1};
    INFO("type " << type);
    CHECK(call.Call(SYS_kcmp, args) == RawCall(SYS_kcmp, args));
  }
  kcmp_epoll_slot slot{999, 1, 0};
  for (std::uint64_t at : {Word(&slot), Word(EdgePage().Bad())}) {
    CallArgs args{self, self, KCMP_EPOLL_TFD, 1, at};
    CHECK(call.Call(SYS_kcmp, args) == RawCall(SYS_kcmp, args));
  }
}

}  // namespace
}  // namespace ssi::supervisor
