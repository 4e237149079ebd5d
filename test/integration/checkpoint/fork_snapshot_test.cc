// Tests fork snapshots, which preserve a process's memory while it keeps
// running unaware.
#include "checkpoint/memory/fork_snapshot.h"

#include <signal.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>

#include <catch2/catch.hpp>

#include "checkpoint/processes/stopped_job.h"
#include "integration/checkpoint/snapshot_subject.h"
#include "process/procfs/status_text.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

using test::InSpace;
using test::Snapshots;
using test::SnapshotSubject;

constexpr std::size_t kSize = std::size_t{2} << 20;

Result<ForkSnapshot> KeepStill(const SnapshotSubject& process) {
  SSI_ASSIGN(auto still,
             StoppedJob::Stop(process.pid(), std::chrono::seconds(9)));
  return ForkSnapshot::Of(process.pid());
}

TEST_CASE("a fork snapshot preserves memory without the process noticing") {
  CHECK(InSpace([]() -> std::string {
          SnapshotSubject process(kSize);
          auto snapshot = KeepStill(process);
          if (!snapshot) {
            return snapshot.error().message;
          }
          if (!process.GoToEnd() || !process.FilesAreClosed()) {
            return "the process has noticed it";
          }
          if (::waitpid(-1, nullptr, __WALL | WNOHANG) >= 0) {
            return "it is a child of the supervisor";
          }
          std::vector<std::byte> kept(kSize);
          auto read = snapshot->Read(process.address(), kept);
          return !read ? read.error().message
                 : std::count(kept.begin(), kept.end(),
                              SnapshotSubject::kBefore) == kSize
                     ? "right"
                     : "it has other contents";
        }) == "right");
}

TEST_CASE("reading a fork snapshot copies none of its pages") {
  CHECK(InSpace([]() -> std::string {
          const SnapshotSubject process(kSize);
          const auto snapshot = KeepStill(process);
          std::vector<std::byte> kept(kSize);
          if (!snapshot || !snapshot->Read(process.address(), kept)) {
            return "it cannot be read";
          }
          const auto own =
              StatusNumber(test::ReadAllOf(fmt::format("/proc/{}/smaps_rollup",
                                                       Snapshots().at(0))),
                           "Private_Dirty");
          return own.value() << 10 < kSize / 2 ? "shared" : "copied";
        }) == "shared");
}

TEST_CASE("a killed fork snapshot is reported and none is left behind") {
  CHECK(InSpace([]() -> std::string {
          SnapshotSubject process(kSize);
          {
            auto kept = KeepStill(process);
            auto killed = KeepStill(process);
            auto snapshots = Snapshots();
            if (!kept || !killed || snapshots.size() != 2) {
              return "there are no two";
            }
            ::kill(snapshots.back(), SIGKILL);
            std::array<std::byte, 1> byte{};
            auto fails = [&] {
              auto read = killed->Read(process.address(), byte);
              return !read && read.error().code == ErrorCode::kRetry;
            };
            if (!test::Eventually(fails, std::chrono::seconds(20))) {
              return "it can still be read";
            }
          }
          if (!Snapshots().empty()) {
            return "one has stayed";
          }
          return process.GoToEnd() ? "right" : "the process was harmed";
        }) == "right");
}

// The guest's main thread is in a restartable sequence nearly all the time.
// What is made to make calls there must not let it go on in the middle of one
// that was disturbed.
TEST_CASE("an rseq critical section interrupted by a fork snapshot restarts") {
  CHECK(test::InSpace([]() -> std::string {
          test::Spawn spawn;
          spawn.command = {std::string(SSI_GUEST_DIR) + "/rseq", "3"};
          spawn.out = spawn.err = "/dev/null";
          test::Child guest(spawn);
          int kept = 0;
          while (guest.Runs()) {
            auto still =
                StoppedJob::Stop(HostPid{guest.pid()}, std::chrono::seconds(9));
            kept += still && ForkSnapshot::Of(HostPid{guest.pid()}) ? 1 : 0;
          }
          return kept < 10
                     ? "it was hardly ever disturbed"
                     : test::Describe(guest.Wait(std::chrono::seconds(20)));
        }) == "exit 0");
}

}  // namespace
}  // namespace ssi::checkpoint
