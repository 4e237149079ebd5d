// The batch as an executor of direct tasks sees it.
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "tasks/batch/batch.h"

namespace ssi::batch {
namespace {

// Ends each task at once, with its line as output. Some lines are instructions.
class FakeExecutor final : public Executor {
 public:
  explicit FakeExecutor(Client& client) : client_(client) {}
  static std::unique_ptr<Executor> Make(Loop& /*loop*/, Client& client) {
    return std::make_unique<FakeExecutor>(client);
  }

  Status Start() override {
    for (std::uint64_t id = 1; id <= 2 && !client_.run_directory().empty();
         ++id) {
      if (auto task = client_.Reclaim(id, 0)) {
        task->line = fmt::format("reclaimed {}", id);
        End(*task);
      }
    }
    return {};
  }
  void StartMore() override {
    if (const auto task = client_.Take()) {
      End(*task);
    }
  }
  void Cancel(int /*signal*/) override {}
  void Signal(int /*signal*/) override {}
  void OnNodes(const Result<wire::NodesResponse>& /*nodes*/) override {}
  [[nodiscard]] std::size_t Capacity() const override { return 1; }
  void Describe(wire::BatchStatus& /*status*/) const override {}
  bool Idle() override { return true; }
  void Close() override {
    ::rmdir(client_.run_directory().c_str());
    (void)client_.SetRunDirectory("");
  }

 private:
  void End(const Task& task) {
    TaskResult result;
    result.output[0].tail = task.line + "\n";
    if (task.line == "crash") {
      std::filesystem::create_directory("run");
      (void)client_.SetRunDirectory("run");
      (void)::raise(SIGKILL);
    } else if (task.line == "segfault") {
      result.wait_status = SIGSEGV;
    } else if (task.line.starts_with("file ")) {
      result.output[0] = {task.line.substr(5), 1, 4, "+\n"};
    }
    client_.OnEnded(task.id, result);
  }

  Client& client_;
};

struct FakeBatch {
  FakeBatch() {
    options.file = "jobs";
    options.most = 1;
    options.home = options.plain = true;
    options.executor = options.recovery = FakeExecutor::Make;
  }
  std::string RunBatch() {
    const pid_t child = ::fork();
    if (child == 0) {
      std::filesystem::current_path(directory.path());
      ::setenv("XDG_STATE_HOME", directory.path().c_str(), 1);
      ::dup2(Open("out", O_WRONLY | O_CREAT | O_APPEND, 0600)->get(), 1);
      ::dup2(Open("err", O_WRONLY | O_CREAT | O_TRUNC, 0600)->get(), 2);
      ::_exit(Run(options));
    }
    int status = 0;
    ::wait4(child, &status, 0, &usage);
    return test::Describe(status);
  }
  [[nodiscard]] std::string PathOf(const char* name) const {
    return directory.path() + "/" + name;
  }
  [[nodiscard]] std::string Contents(const char* name) const {
    return test::ReadAllOf(PathOf(name));
  }
  test::TemporaryDirectory directory;
  Options options;
  rusage usage{};
};

TEST_CASE_METHOD(FakeBatch, "stored output that is missing or short fails") {
  std::ofstream(PathOf("jobs")) << "file whole\nfile short\nfile missing\n";
  std::ofstream(PathOf("whole")) << "01234";
  std::ofstream(PathOf("short")) << "01";
  CHECK(RunBatch() == "exit 2");
  CHECK(Contents("out") == "123+\n1+\n+\n");
  CHECK(Contents("jobs.failed") == "file short\nfile missing\n");
  CHECK_FALSE(std::filesystem::exists(PathOf("whole")));
}

TEST_CASE_METHOD(FakeBatch, "the tasks of a killed batch are taken over") {
  std::ofstream(PathOf("jobs")) << "first\nwait\ncrash\necho last\n";
  REQUIRE(RunBatch() == "signal 9");
  CHECK(RunBatch() == "exit 125");
  CHECK(Contents("err").contains("--resume"));
  const bool direct = GENERATE(true, false);
  options.resume = GENERATE(true, false);
  options.file = options.resume ? "jobs" : "jobs.failed";
  options.executor = direct ? options.executor : nullptr;
  CHECK(RunBatch() == "exit 0");
  CHECK_FALSE(std::filesystem::exists(PathOf("run")));
  options.file = "jobs";
  options.resume = true;
  CHECK(RunBatch() == "exit 0");
  CHECK(Contents("out") ==
        fmt::format("first\nreclaimed 2\n{}last\n", direct ? "echo " : ""));
}

TEST_CASE_METHOD(FakeBatch, "a single command is silent and can be resumed") {
  options.command = {"crash"};
  REQUIRE(RunBatch() == "signal 9");
  options.resume = true;
  options.command = {"segfault"};
  CHECK(RunBatch() == "signal 11");
  CHECK(Contents("err") == "");
  options.command = {"crash"};
  CHECK(RunBatch() == "exit 0");
  CHECK(Contents("out") == "segfault\nreclaimed 1\n");
  CHECK(std::filesystem::is_empty(PathOf("ssi/commands")));
}

TEST_CASE_METHOD(FakeBatch, "a short task costs the batch little", "[long]") {
  constexpr int kTasks = 20'000;
  std::string lines;
  for (int i = 0; i < kTasks; ++i) {
    lines += fmt::format("echo {}\n", i);
  }
  std::ofstream(PathOf("jobs")) << lines;
  REQUIRE(RunBatch() == "exit 0");
  CHECK((Contents("out") == lines));
  const Nanos cpu = InNanos(usage.ru_utime) + InNanos(usage.ru_stime);
  CHECK(InSeconds(cpu) * 1e6 / kTasks < 50 * test::Slowness());
}

TEST_CASE_METHOD(FakeBatch, "a million lines fit in 100 MB", "[long]") {
  std::ofstream jobs(PathOf("jobs"));
  jobs << "crash\ncrash\ncrash\n";
  for (std::uint64_t i = 0; i < 1'000'000; ++i) {
    jobs << fmt::format("./simulate --seed {:016x} --steps 1000 >out/{:07}\n",
                        i * 0x9e3779b97f4a7c15, i);
  }
  jobs.close();
  options.resume = true;
  for (const char* file : {"jobs", "jobs", "jobs.failed"}) {
    options.file = file;
    REQUIRE(RunBatch() == "signal 9");
    CHECK(usage.ru_maxrss < 95'000);
  }
}

}  // namespace
}  // namespace ssi::batch
