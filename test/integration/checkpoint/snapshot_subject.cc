#include "integration/checkpoint/snapshot_subject.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>

#include <catch2/catch.hpp>

#include "checkpoint/space/job_namespaces.h"
#include "support/child.h"

namespace ssi::test {

namespace {

constexpr auto kAfter = std::byte{2};
constexpr int kRight = 7;  // its exit status

}  // namespace

std::string InSpace(const std::function<std::string()>& does) {
  auto space = checkpoint::JobNamespaces::Make();
  if (!space) {
    SkipTest(space.error().message);
  }
  TemporaryDirectory directory;
  const std::string said = directory.path() + "/said";
  auto pid = space->Fork(checkpoint::Numbers::kNext, [&] {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::ofstream(said) << does();
    return 0;
  });
  REQUIRE(pid);
  ::waitpid(Raw(*pid), nullptr, 0);
  return ReadAllOf(said);
}

std::vector<pid_t> Snapshots() {
  std::vector<pid_t> found;
  for (pid_t pid : ChildrenOf(1)) {
    if (NameOf(pid) == "ssi-keeper") {
      found.push_back(pid);
    }
  }
  return found;
}

SnapshotSubject::SnapshotSubject(std::size_t size)
    : memory_(
          static_cast<std::byte*>(::mmap(nullptr, size, PROT_READ | PROT_WRITE,
                                         MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)),
          size) {
  std::fill(memory_.begin(), memory_.end(), kBefore);
  std::array<int, 2> go{};
  std::array<int, 2> open{};
  if (::pipe2(go.data(), O_CLOEXEC) != 0 ||
      ::pipe2(open.data(), O_CLOEXEC) != 0) {
    return;
  }
  pid_ = ::fork();
  if (pid_ == 0) {
    ::setsid();
    ::dup2(go[0], 0);
    ::dup2(open[1], 1);
    ::dup2(open[1], 2);
    ::close_range(3, ~0U, 0);
    char byte = 0;
    (void)!::read(0, &byte, 1);
    std::fill(memory_.begin(), memory_.end(), kAfter);
    const bool alone = ::waitpid(-1, nullptr, __WALL | WNOHANG) < 0;
    ::_exit(alone ? kRight : 1);
  }
  ::close(go[0]);
  ::close(open[1]);
  go_ = UniqueFd(go[1]);
  open_ = UniqueFd(open[0]);
}

bool SnapshotSubject::GoToEnd() const {
  int status = 0;
  return ::write(go_.get(), "x", 1) == 1 &&
         ::waitpid(pid_, &status, 0) == pid_ && WIFEXITED(status) &&
         WEXITSTATUS(status) == kRight;
}

bool SnapshotSubject::FilesAreClosed() const {
  char byte = 0;
  return ::read(open_.get(), &byte, 1) == 0;
}

}  // namespace ssi::test
