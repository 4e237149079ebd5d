#include "checkpoint/self_test.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "base/unique_fd.h"
#include "checkpoint/checkpoint.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/restart.h"
#include "checkpoint/space/job_namespaces.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "checkpoint/store/scratch_directory.h"

namespace ssi::checkpoint {

namespace {

using TrialEnd = std::chrono::steady_clock::time_point;

// The output combines state from before the checkpoint with input from after
// it.
constexpr const char* kTrialScript =
    R"(old=$((6 * 7)); echo ready; read new; echo "$old $new")";
constexpr std::string_view kTrialReady = "ready\n";
constexpr std::string_view kTrialInput = "again\n";
constexpr std::string_view kTrialAnswer = "42 again\n";

// The shell's standard streams: one pipe for input, one for both outputs.
struct TrialStreams {
  static Result<TrialStreams> Make() {
    SSI_ASSIGN(Pipe input, MakePipe());
    SSI_ASSIGN(Pipe output, MakePipe());
    return TrialStreams{std::move(input), std::move(output)};
  }
  // Call once the shell has inherited its ends.
  Status Expect(std::string_view text) {
    output.in.Reset();
    std::string said(text.size(), '\0');
    return ReadAll(output.out.get(), said.data(), said.size()) && said == text
               ? Status()
               : Fail(ErrorCode::kUnsupported, "/bin/sh does not answer");
  }
  Pipe input;
  Pipe output;
};

Result<HostPid> StartTrialShell(const TrialStreams& streams) {
  const pid_t child = ::fork();
  if (child < 0) {
    return FailErrno(errno, "fork");
  }
  if (child == 0) {
    ::setsid();
    if (::chdir("/") == 0 &&
        ::dup2(streams.input.out.get(), STDIN_FILENO) >= 0 &&
        ::dup2(streams.output.in.get(), STDOUT_FILENO) >= 0 &&
        ::dup2(STDOUT_FILENO, STDERR_FILENO) >= 0) {
      ::close_range(STDERR_FILENO + 1, ~0U, 0);
      const std::array<const char*, 1> environment = {nullptr};
      ::execle("/bin/sh", "sh", "-c", kTrialScript, nullptr,
               environment.data());
    }
    ::_exit(1);
  }
  return HostPid{child};
}

Status SaveTrial(const std::string& criu, Store& store) {
  SSI_ASSIGN(auto streams, TrialStreams::Make());
  SSI_ASSIGN(HostPid root, StartTrialShell(streams));
  SSI_TRY(streams.Expect(kTrialReady));
  NamespaceCriuLauncher place(criu);
  Manifest unused;
  SSI_TRY(PrepareCheckpoint(store, root, unused));
  SSI_ASSIGN(auto begun, BeginCheckpoint(store, place, root));
  SSI_TRY(begun.dump->AwaitReady());
  SSI_ASSIGN(auto still, StoppedJob::Stop(root, std::chrono::seconds(1)));
  SSI_ASSIGN(auto taken,
             TakeCheckpoint(store, std::move(begun), root, {}, {}, {}));
  return FinishCheckpoint(store, std::move(taken), 1);
}

Status RestoreTrial(const std::string& criu, Store& store, unsigned number,
                    const Manifest& manifest) {
  SSI_ASSIGN(auto reasons, CheckRestart(store, number, manifest));
  if (!reasons.empty()) {
    return Fail(ErrorCode::kUnsupported, "{}", reasons.front());
  }
  SSI_ASSIGN(auto streams, TrialStreams::Make());
  std::vector<InheritedStream> given;
  for (const auto& stream : manifest.streams()) {
    // Pass each pipe once: stderr shares the pipe of stdout.
    if (stream.fd() == STDIN_FILENO) {
      given.push_back({stream.key(), streams.input.out.get()});
    } else if (stream.fd() == STDOUT_FILENO) {
      given.push_back({stream.key(), streams.output.in.get()});
    }
  }
  NamespaceCriuLauncher place(criu);
  SSI_ASSIGN(HostPid root, RestoreJob(store, number, manifest, place, given,
                                      CriuLog::kDiscard));
  ResumeRestoredJob(root);
  SSI_TRY(
      WriteAll(streams.input.in.get(), kTrialInput.data(), kTrialInput.size()));
  return streams.Expect(kTrialAnswer);
}

// Runs `does` as the first process in new namespaces, like a home supervisor,
// and then kills everything in them. The child reports a status byte followed
// by the error message.
Status RunInNewNamespaces(std::optional<ClockTimes> clocks, TrialEnd end,
                          const std::function<Status()>& does) {
  SSI_ASSIGN(auto space, JobNamespaces::Make(clocks));
  SSI_ASSIGN(Pipe report, MakePipe());
  constexpr std::size_t kLongest = 4096;  // PIPE_BUF: written atomically
  SSI_TRY(space.Fork(Numbers::kNext, [&] {
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    const Status done = does();
    const std::string text = done ? "+" : "-" + done.error().message;
    return WriteAll(report.in.get(), text.data(),
                    std::min(text.size(), kLongest))
               ? 0
               : 1;
  }));
  report.in.Reset();
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(
      end - std::chrono::steady_clock::now());
  pollfd ready{report.out.get(), POLLIN, 0};
  if (left.count() <= 0 ||
      ::poll(&ready, 1, static_cast<int>(left.count())) <= 0) {
    return Fail(ErrorCode::kRetry,
                "the test timed out; is this machine very busy?");
  }
  std::array<char, kLongest> said{};
  const ssize_t size = ::read(report.out.get(), said.data(), said.size());
  if (size <= 0) {
    return Fail(ErrorCode::kGone, "the test process was killed");
  }
  const std::string_view text(said.data(), static_cast<std::size_t>(size));
  return text == "+" ? Status()
                     : Fail(ErrorCode::kUnsupported, "{}", text.substr(1));
}

std::unexpected<Error> TrialFailed(const char* what, const Error& error) {
  return Fail(error.code, "a process cannot be {}: {}", what, error.message);
}

Status SaveAndRestore(const std::string& criu, TrialEnd end) {
  SSI_ASSIGN(auto directory, ScratchDirectory::Make());
  SSI_ASSIGN(auto store, Store::OpenToWrite(directory.path()));
  if (auto saved = RunInNewNamespaces(std::nullopt, end,
                                      [&] { return SaveTrial(criu, store); });
      !saved) {
    return TrialFailed("saved", saved.error());
  }
  constexpr unsigned kFirst = 1;
  SSI_ASSIGN(auto manifest, store.Read(kFirst));
  const ClockTimes clocks{Nanos(manifest.clocks().monotonic()),
                          Nanos(manifest.clocks().boottime())};
  if (auto restored = RunInNewNamespaces(
          clocks, end,
          [&] { return RestoreTrial(criu, store, kFirst, manifest); });
      !restored) {
    return TrialFailed("restored", restored.error());
  }
  return {};
}

}  // namespace

Status TryCheckpoint(const std::string& criu, std::chrono::milliseconds limit) {
  Status tried = SaveAndRestore(criu, std::chrono::steady_clock::now() + limit);
  KerndatCache::Forget();
  return tried;
}

}  // namespace ssi::checkpoint
