// Plays the task host for the tests of TaskRelay.
#ifndef SSI_TEST_INTEGRATION_TASKS_RELAY_HOSTED_TASK_H_
#define SSI_TEST_INTEGRATION_TASKS_RELAY_HOSTED_TASK_H_

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/wording.h"
#include "support/child.h"
#include "tasks/relay/task_relay.h"

namespace ssi::test {

// The working directory of a batch, and this process's while it exists.
class TaskDirectory {
 public:
  TaskDirectory() {
    if (const Status supported = TaskRelay::CheckSupport(); !supported) {
      SkipTest(supported.error().message);
    }
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    std::filesystem::current_path(directory_.emplace().path());
  }
  ~TaskDirectory() { std::filesystem::current_path("/"); }
  TaskDirectory(const TaskDirectory&) = delete;
  TaskDirectory& operator=(const TaskDirectory&) = delete;

 private:
  std::optional<TemporaryDirectory> directory_;
};

// Lets the tasks pass `gate NAME`.
inline void OpenGate(const std::string& name) {
  std::ofstream(name).flush();
}

// A task and its output, over all its attempts. In its script, `gate NAME`
// prints NAME and waits for a file of that name.
class HostedTask {
 public:
  using Kind = TaskRelay::End::Kind;

  explicit HostedTask(const std::string& script,
                      const std::string& name = "task") {
    const std::string here = std::filesystem::current_path();
    spec.command = {
        "bash", "-c",
        "gate() { echo $1; until [ -e $1 ]; do sleep .05; done; }\n" + script,
        name};
    spec.environment = {std::string("PATH=") + std::getenv("PATH"),
                        "HOME=" + here};
    spec.checkpoints.directory = here + "/saved/" + name;
    spec.programs = here + "/saved/programs";
  }
  ~HostedTask() {
    if (relay) {
      const pid_t child = relay->child();
      relay.reset();
      ::waitpid(child, nullptr, 0);
    }
  }
  HostedTask(const HostedTask&) = delete;
  HostedTask& operator=(const HostedTask&) = delete;

  void Start() {
    Pipe pipe = MakePipe().value();
    const UniqueFd null = Open("/dev/null", O_RDONLY).value();
    output_ = std::move(pipe.out);
    REQUIRE(SetNonBlocking(output_.get(), true));
    spec.streams = {input.valid() ? input.get() : null.get(), pipe.in.get(),
                    pipe.in.get()};
    end.reset();
    started_at.reset();
    SetTypedCommand(spec.logs.empty() ? TypedCommand::kSsirunDirect
                                      : TypedCommand::kSsibatch);
    auto started = TaskRelay::Start(loop_, spec, MakeHooks());
    REQUIRE((started ? "" : started.error().message) == "");
    relay = *std::move(started);
    child_ = PidFdOpen(relay->child()).value();
    child_watch_.emplace(loop_, child_.get(), [this] {
      int status = 0;
      ::waitpid(relay->child(), &status, 0);
      relay->OnChildExited(status);
      child_watch_->Stop();
    });
  }

  void Await(const std::function<bool()>& condition) {
    const auto limit =
        std::chrono::steady_clock::now() + std::chrono::seconds(45);
    while (!condition() && !end && std::chrono::steady_clock::now() < limit) {
      loop_.run_one_for(std::chrono::milliseconds(10));
      Drain();
    }
    INFO(out << notices << (end ? end->reason : ""));
    REQUIRE(condition());
  }
  void AwaitGate(const std::string& name) {
    Await([&] { return started_at && out.contains(name + "\n"); });
  }
  void RunTo(const std::string& gate) {
    Start();
    AwaitGate(gate);
  }
  Kind AwaitEnd() {
    Await([this] { return end.has_value(); });
    return end->kind;
  }

  // These two return the error, or "".
  std::string Checkpoint() {
    std::optional<std::string> error;
    relay->Checkpoint([&error](const auto& taken) {
      error = taken ? "" : taken.error().message;
    });
    Await([&] { return error.has_value(); });
    return *error;
  }
  std::string Stop() {
    std::string error;
    relay->SaveAndStop([&error](const Error& why) { error = why.message; });
    Await([&] { return !error.empty() || (end && end->kind == Kind::kSaved); });
    return error;
  }
  void Crash() {
    const std::vector<pid_t> processes = relay->Processes();
    const pid_t init = ParentOf(processes.at(0));
    relay->Kill();
    AwaitEnd();
    ::waitpid(init, nullptr, 0);
    for (const pid_t pid : processes) {
      CHECK(StateOf(pid) == '-');
    }
  }

  // Runs the task to its end, and returns its exit status.
  std::string Finish() {
    if (!relay || end) {
      Start();
    }
    return AwaitEnd() == Kind::kExited ? Describe(end->wait_status)
                                       : end->reason;
  }
  // Returns the output of a task that goes on from a checkpoint, and succeeds.
  std::string FinishResumed() {
    const std::string status = Finish();
    INFO(out << notices);
    REQUIRE(status == "exit 0");
    CHECK(started_at > 0U);
    return out;
  }

 private:
  void Drain() {
    std::array<char, 4096> buffer{};
    for (ssize_t size = 0;
         started_at &&
         (size = ::read(output_.get(), buffer.data(), buffer.size())) > 0;) {
      out.append(buffer.data(), static_cast<std::size_t>(size));
    }
  }

  TaskRelay::Hooks MakeHooks() {
    TaskRelay::Hooks hooks;
    hooks.on_started = [this](const TaskRelay::StreamOffsets& offsets) {
      started_at = offsets[1];
      out.resize(offsets[1]);
    };
    hooks.settle_streams = [this]() -> Result<TaskRelay::StreamOffsets> {
      ++freezes;
      Drain();
      SSI_TRY(settled);
      return TaskRelay::StreamOffsets{0, out.size(), 0};
    };
    hooks.on_thawed = [this] {
      ++thaws;
    };
    hooks.on_checkpoint = [this](unsigned number) {
      newest = number;
    };
    hooks.on_notice = [this](const std::string& text) {
      notices += text + "\n";
    };
    hooks.on_unsavable = hooks.on_notice;
    hooks.on_ended = [this](const TaskRelay::End& how) {
      end = how;
    };
    return hooks;
  }

  Loop loop_;
  Loop::Work work_{loop_};
  UniqueFd output_;
  UniqueFd child_;
  std::optional<ReadWatch> child_watch_;

 public:
  TaskRelay::Spec spec;
  UniqueFd input;
  Status settled;
  std::unique_ptr<TaskRelay> relay;

  std::string out;
  std::string notices;
  std::optional<std::uint64_t> started_at;  // in `out`
  std::optional<TaskRelay::End> end;
  unsigned newest = 0;
  int freezes = 0;
  int thaws = 0;
};

}  // namespace ssi::test

#endif  // SSI_TEST_INTEGRATION_TASKS_RELAY_HOSTED_TASK_H_
