// Tests that a checkpoint fails when its fork snapshots are killed, as under
// memory pressure, and that the job and the previous checkpoint are unharmed.
#include <signal.h>

#include <catch2/catch.hpp>
#include <fmt/ranges.h>

#include "checkpoint/checkpoint.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "integration/checkpoint/snapshot_subject.h"
#include "support/child.h"

namespace ssi::checkpoint {
namespace {

constexpr std::size_t kMemory = std::size_t{64} << 20;
constexpr unsigned kKeep = 3;

// `meanwhile`: when the job goes on, and its memory is not written yet.
Status Save(Store& store, CriuLauncher& place, HostPid root,
            const std::function<void()>& meanwhile) {
  Manifest unused;
  SSI_TRY(PrepareCheckpoint(store, root, unused));
  auto take = [&]() -> Result<TakenCheckpoint> {
    SSI_ASSIGN(auto still, StoppedJob::Stop(root, std::chrono::seconds(20)));
    return TakeCheckpoint(store, place, root, {}, {}, {});
  };
  SSI_ASSIGN(auto taken, take());
  meanwhile();
  return FinishCheckpoint(store, std::move(taken), kKeep);
}

void KillSnapshots() {
  for (pid_t pid : test::Snapshots()) {
    ::kill(pid, SIGKILL);
  }
  // They have their memory for a moment.
  test::Eventually([] { return test::Snapshots().empty(); },
                   std::chrono::seconds(20));
}

Result<std::string> SaveTwice(const std::string& directory,
                              const std::string& criu) {
  test::SnapshotSubject process(kMemory);
  NamespaceCriuLauncher place(criu);
  SSI_ASSIGN(auto store, Store::OpenToWrite(directory));
  SSI_TRY(Save(store, place, process.pid(), [] {}));
  auto second = Save(store, place, process.pid(), KillSnapshots);
  SSI_ASSIGN(auto numbers, store.Numbers());
  return fmt::format("{}; {} there; the process was {}",
                     second ? "saved" : second.error().message,
                     fmt::join(numbers, ","),
                     process.GoToEnd() ? "right" : "harmed");
}

TEST_CASE("a checkpoint that loses its fork snapshots fails harmlessly") {
  auto criu = FindCriu();
  if (!criu) {
    test::SkipTest(criu.error().message);
  }
  test::TemporaryDirectory directory;
  CHECK(test::InSpace([&] {
          auto said = SaveTwice(directory.path() + "/checkpoints", criu->path);
          return said ? *said : said.error().message;
        }) ==
        "memory is short: a process snapshot was killed while the checkpoint "
        "was being written; 1 there; the process was right");
}

}  // namespace
}  // namespace ssi::checkpoint
