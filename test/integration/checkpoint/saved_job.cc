#include "integration/checkpoint/saved_job.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <thread>

#include <catch2/catch.hpp>

#include "base/clock.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/criu/find_criu.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/files/restore_programs.h"
#include "checkpoint/files/roll_back.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/processes/timed_waits.h"
#include "checkpoint/restart.h"
#include "checkpoint/sockets/tcp_delivery.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/space/namespace_criu_launcher.h"

namespace ssi::test {

using checkpoint::JobNamespaces;
using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kCopyLimit = 1U << 30;

// Runs the function in the first process of new namespaces, like a home
// supervisor, then kills all processes in them. Returns the function's result.
std::string InNewSpace(std::optional<checkpoint::ClockTimes> clocks,
                       const std::function<Result<std::string>()>& does) {
  auto space = JobNamespaces::Make(clocks);
  if (!space) {
    return space.error().message;
  }
  std::array<int, 2> pipe{};
  REQUIRE(::pipe2(pipe.data(), O_CLOEXEC) == 0);
  auto child = space->Fork(checkpoint::Numbers::kNext, [&] {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    auto said = does();
    std::string text = said ? *said : said.error().message;
    return ::write(pipe[1], text.data(), text.size()) < 0 ? 1 : 0;
  });
  ::close(pipe[1]);
  if (!child) {
    return child.error().message;
  }
  std::string said;
  std::array<char, 4096> buffer{};
  for (ssize_t n = 0;
       (n = ::read(pipe[0], buffer.data(), buffer.size())) > 0;) {
    said.append(buffer.data(), static_cast<std::size_t>(n));
  }
  ::close(pipe[0]);
  space->End();
  checkpoint::KerndatCache::Forget();
  ::waitpid(Raw(*child), nullptr, 0);
  return said;
}

// The end to read of a pipe that holds `text`, and nothing comes after it.
UniqueFd PipeWith(const std::string& text) {
  std::array<int, 2> ends{};
  REQUIRE(::pipe2(ends.data(), O_CLOEXEC) == 0);
  UniqueFd in(ends[1]);
  REQUIRE(::write(in.get(), text.data(), text.size()) ==
          static_cast<ssize_t>(text.size()));
  return UniqueFd(ends[0]);
}

// In `directory`, with its output in a file there, in a session of its own.
pid_t StartShell(const std::string& command, const std::string& directory,
                 const std::string& input, const std::string& saved) {
  const UniqueFd in = PipeWith(input);
  pid_t child = ::fork();
  if (child == 0) {
    ::setsid();
    constexpr int kWrite = O_WRONLY | O_CREAT | O_TRUNC;
    if (::chdir(directory.c_str()) != 0 || ::dup2(in.get(), 0) != 0 ||
        ::dup2(::open("output", kWrite, 0600), 1) != 1 || ::dup2(1, 2) != 2) {
      ::_exit(126);
    }
    ::close_range(3, ~0U, 0);
    ::setenv("SAVED", saved.c_str(), 1);
    ::execl("/bin/bash", "bash", "-c", command.c_str(), nullptr);
    ::_exit(127);
  }
  return child;
}

std::string EndOf(pid_t child) {
  while (checkpoint::ServeTcpDelivery()) {
    checkpoint::AwaitTcpDeliveryBriefly();
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  return Describe(status);
}

bool HasEnded(pid_t child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info,
                  WEXITED | WNOHANG | WNOWAIT) == 0 &&
         info.si_pid == child;
}

// What its standard input, a pipe, holds: a copy.
Result<std::string> UnreadInputOf(pid_t process) {
  SSI_ASSIGN(UniqueFd pipe, Open(fmt::format("/proc/{}/fd/0", process),
                                 O_RDONLY | O_NONBLOCK));
  std::array<int, 2> copy{};
  REQUIRE(::pipe2(copy.data(), O_CLOEXEC) == 0);
  const UniqueFd out(copy[0]);
  const UniqueFd in(copy[1]);
  std::string text(std::size_t{64} << 10, '\0');
  ssize_t size = ::tee(pipe.get(), in.get(), text.size(), SPLICE_F_NONBLOCK);
  text.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
  SSI_TRY(ReadAll(out.get(), text.data(), text.size()));
  return text;
}

// Nothing where the job has ended by itself.
Result<std::optional<checkpoint::TakenCheckpoint>> TakeWhileStill(
    checkpoint::Store& store, checkpoint::CriuLauncher& place, pid_t child,
    const checkpoint::FilesToSave& files) {
  const HostPid root{child};
  SSI_ASSIGN(auto begun, checkpoint::BeginCheckpoint(store, place, root));
  checkpoint::Manifest about;
  checkpoint::MarkWaits(checkpoint::TreeBelow(root), about);
  SSI_ASSIGN(auto still,
             checkpoint::StoppedJob::Stop(root, std::chrono::seconds(10)));
  if (HasEnded(child)) {
    return std::nullopt;
  }
  checkpoint::StoppedStreams streams;
  SSI_ASSIGN(streams.unread_input, UnreadInputOf(child));
  return checkpoint::TakeCheckpoint(store, std::move(begun), root, files,
                                    streams, std::move(about));
}

Result<std::string> Criu() {
  SSI_ASSIGN(auto criu, checkpoint::FindCriu());
  return criu.path;
}

// "saved", and then it goes on for `more`; or "ended".
Result<std::string> SaveAfter(const Moment& moment, const Moment& more,
                              checkpoint::Store& store,
                              checkpoint::CriuLauncher& place, pid_t child,
                              checkpoint::FilesToSave files) {
  checkpoint::Manifest unused;
  auto prepared = checkpoint::PrepareCheckpoint(store, HostPid{child}, unused);
  files.prescan = std::make_shared<checkpoint::DirectoryPrescan>(
      files.directories, files.left_out);
  moment.Await(files.directories.front());
  SSI_ASSIGN(auto taken, TakeWhileStill(store, place, child, files));
  if (!taken) {
    return "ended";
  }
  SSI_TRY(prepared);
  SSI_TRY(checkpoint::FinishCheckpoint(store, *std::move(taken), 2));
  std::ofstream(files.directories.front() + "/../saved").close();  // $SAVED
  more.Await(files.directories.front());
  return "saved";
}

}  // namespace

void Moment::Await(const std::string& directory) const {
  if (file_.empty()) {
    std::this_thread::sleep_for(time_);
  } else {
    (void)Eventually(
        [&] { return std::filesystem::exists(directory + "/" + file_); }, 60s);
  }
}

SavedJob::SavedJob(std::string command, std::string input)
    : command_(std::move(command)), input_(std::move(input)) {
  if (auto criu = Criu(); !criu) {
    SkipTest(criu.error().message);
  }
}

std::string SavedJob::Undisturbed() const {
  TemporaryDirectory directory;
  std::string end =
      EndOf(StartShell(command_, directory.path(), input_, directory.path()));
  return end + "\n" + ReadAllOf(directory.path() + "/output");
}

void SavedJob::Clear() const {
  std::filesystem::remove_all(Work());
  std::filesystem::create_directory(Work());
  std::filesystem::remove(Saved());
}

std::string SavedJob::SaveAndKill(const Moment& moment,
                                  const Moment& more) const {
  Clear();
  return InNewSpace(std::nullopt, [&]() -> Result<std::string> {
    SSI_ASSIGN(std::string criu, Criu());
    SSI_ASSIGN(auto store, checkpoint::Store::OpenToWrite(checkpoints()));
    checkpoint::NamespaceCriuLauncher place(criu);
    const std::int64_t begin = SystemClock().Real().count();
    pid_t child = StartShell(command_, Work(), input_, Saved());
    return SaveAfter(moment, more, store, place, child,
                     {{Work()}, checkpoints(), begin, kCopyLimit});
  });
}

std::string SavedJob::SaveAndGoOn(const Moment& moment) const {
  Clear();
  std::string end = InNewSpace(std::nullopt, [&]() -> Result<std::string> {
    SSI_ASSIGN(std::string criu, Criu());
    SSI_ASSIGN(auto store, checkpoint::Store::OpenToWrite(checkpoints()));
    checkpoint::NamespaceCriuLauncher place(criu);
    const std::int64_t begin = SystemClock().Real().count();
    pid_t child = StartShell(command_, Work(), input_, Saved());
    SSI_ASSIGN(std::string saved,
               SaveAfter(moment, 0ms, store, place, child,
                         {{Work()}, checkpoints(), begin, kCopyLimit}));
    return saved == "saved" ? EndOf(child) : saved;
  });
  return end + "\n" + ReadAllOf(Work() + "/output");
}

std::string SavedJob::OnFullDisk(const std::string& size) const {
  Clear();
  std::filesystem::create_directory(checkpoints());
  std::string said = InNewSpace(std::nullopt, [&]() -> Result<std::string> {
    if (::mount("none", checkpoints().c_str(), "tmpfs", 0,
                ("size=" + size).c_str()) != 0) {
      return FailErrno(errno, "tmpfs");
    }
    SSI_ASSIGN(std::string criu, Criu());
    SSI_ASSIGN(auto store, checkpoint::Store::OpenToWrite(checkpoints()));
    checkpoint::NamespaceCriuLauncher place(criu);
    pid_t child = StartShell(command_, Work(), input_, Saved());
    const bool began =
        Eventually([&] { return !ReadAllOf(Work() + "/output").empty(); },
                   std::chrono::seconds(30));
    if (!began) {
      return "it writes nothing";
    }
    auto saved = SaveAfter(0ms, 0ms, store, place, child,
                           {{Work()}, checkpoints(), 0, kCopyLimit});
    return EndOf(child) + "\n" + (saved ? *saved : saved.error().message);
  });
  return said + "\n" + ReadAllOf(Work() + "/output");
}

std::string SavedJob::GoOn(
    const std::function<Result<std::string>(const Restored&)>& then) const {
  auto store = checkpoint::Store::OpenToWrite(checkpoints());
  REQUIRE(store);
  const unsigned number = store->Numbers()->back();
  auto manifest = store->Read(number);
  REQUIRE(manifest);
  checkpoint::ClockTimes clocks{Nanos(manifest->clocks().monotonic()),
                                Nanos(manifest->clocks().boottime())};
  return InNewSpace(clocks, [&]() -> Result<std::string> {
    SSI_ASSIGN(std::string criu, Criu());
    SSI_ASSIGN(auto reasons,
               checkpoint::CheckRestart(*store, number, *manifest));
    std::ranges::copy(checkpoint::ChangedData(*store, *manifest),
                      std::back_inserter(reasons));
    if (!reasons.empty()) {
      return reasons.front();
    }
    SSI_ASSIGN(auto differences, checkpoint::CompareFiles(*store, *manifest));
    SSI_TRY(checkpoint::RollBack(*store, number, *manifest, differences));
    checkpoint::NamespaceCriuLauncher place(criu);
    const UniqueFd in = PipeWith(manifest->unread_input());
    REQUIRE(manifest->streams_size() == 1);
    const std::vector<checkpoint::InheritedStream> streams = {
        {manifest->streams(0).key(), in.get()}};
    SSI_ASSIGN(HostPid root, checkpoint::RestoreJob(*store, number, *manifest,
                                                    place, streams));
    checkpoint::ResumeRestoredJob(root);
    return then({*store, place, Raw(root), manifest->job_started_at()});
  });
}

std::string SavedJob::Restart() const {
  std::string end = GoOn([](const Restored& job) { return EndOf(job.root); });
  return end + "\n" + ReadAllOf(Work() + "/output");
}

std::string SavedJob::RestartSaveAndKill(const Moment& moment,
                                         const Moment& more) const {
  std::filesystem::remove(Saved());
  return GoOn([&](const Restored& job) {
    return SaveAfter(moment, more, job.store, job.place, job.root,
                     {{Work()}, checkpoints(), job.started_at, kCopyLimit});
  });
}

}  // namespace ssi::test
