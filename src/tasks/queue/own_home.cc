#include "tasks/queue/own_home.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>

#include "base/environment.h"
#include "base/state_dirs.h"
#include "base/this_machine.h"
#include "fs/shared/same_file.h"
#include "node/up/start_ssid.h"
#include "process/owner_lease.h"
#include "slurm/workers/batch_system.h"
#include "slurm/workers/pool_file.h"
#include "slurm/workers/worker_directory.h"
#include "tasks/accounting/reader.h"

namespace ssi::queue {

namespace {

void LeaveAutomaticPools() {
  auto stored = workers::LoadPools(AllStateDirs());
  for (workers::PoolRecord& pool : stored.pools) {
    if (!pool.settings().is_automatic() || pool.host() != HostName()) {
      continue;
    }
    const std::string& directory = stored.directories[pool.tag()];
    const auto lease =
        OwnerLease::Acquire(workers::PoolLeasePath(directory, pool.tag()), {});
    if (lease && pool.state() == workers::PoolRecord::REMOVING) {
      workers::RemoveWorkerDirectory(WorkerDirectory(pool));
      ::unlink(workers::PoolPath(directory, pool.tag()).c_str());
    } else if (lease) {
      pool.set_host("its last home");
      (void)WritePool(directory, pool);
    }
  }
}

}  // namespace

Result<std::unique_ptr<OwnHome>> OwnHome::Start(const Store& store,
                                                const proto::Key& key) {
  std::string directory = "/tmp/ssi-home-XXXXXX";
  if (::mkdtemp(directory.data()) == nullptr) {
    return FailErrno(errno, "create {}", directory);
  }
  auto home = std::make_unique<OwnHome>(directory);
  // With Slurm's, the daemon would take itself for a worker.
  for (const std::string& variable : OwnEnvironment()) {
    if (const auto name = NameOfVariable(variable);
        !workers::IsKeptByPools(name)) {
      ::unsetenv(name.c_str());
    }
  }
  ::setenv("SSI_RUNTIME_DIR", directory.c_str(), 1);
  ::setenv(kStateDirVariable, DirectoryOf(store.path()).c_str(), 1);
  SSI_ASSIGN(Pipe ready, MakePipe());
  home->pid_ = ::fork();
  if (home->pid_ == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    ::dup2(STDERR_FILENO, STDOUT_FILENO);
    (void)up::ExecSsid(key,
                       {"--name", fmt::format("home-{:08x}", RandomId() >> 32),
                        "--listen", "0.0.0.0:0", "--no-guests", "--speed", "1"},
                       std::move(ready.in));
    ::_exit(1);
  }
  SSI_ASSIGN(home->process_, ProcessHandle::Open(home->pid_));
  ready.in.Reset();
  if (char byte = 0; !ReadAll(ready.out.get(), &byte, 1)) {
    return Fail(ErrorCode::kSystem, "cannot start an ssid for the queue");
  }
  return home;
}

OwnHome::~OwnHome() {
  if (!process_.HasExited()) {
    ::kill(pid_, SIGTERM);
  }
  if (!process_.AwaitExit(std::chrono::seconds(3))) {
    (void)process_.Kill();
  }
  process_.Reap();
  LeaveAutomaticPools();
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);
}

}  // namespace ssi::queue
