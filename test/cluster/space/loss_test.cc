// A node is lost where a process of a job with checkpoints computes.
#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/unique_fd.h"
#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kLimit = 30s;

// Answers each line that it reads by one on its output and one in a file, and
// each depends on all before.
constexpr const char* kProgram =
    R"(my $sum = 7; $| = 1; open(my $log, ">>", "log") or die;
       $log->autoflush(1);
       while (my $line = <STDIN>) {
         $sum = ($sum * 31 + $_ + $line) % 1000003 for 1 .. 300000;
         print "$line$sum\n"; print $log "$sum\n"; }
       exit 5)";

// The program on n2 with its standard streams as pipes, and their other ends.
class Pipeline {
 public:
  explicit Pipeline(const std::string& on_loss,
                    const std::string& output = "| cat > output") {
    REQUIRE(::mkfifo(Path("input").c_str(), 0600) == 0);
    std::filesystem::create_directory(Path("work"));
    std::filesystem::create_directory(Path("native"));
    // The place of a program that computes what is to come.
    std::ofstream(Path("program")) << kProgram;
    const std::string command = std::string(SSI_BIN_DIR) +
                                "/ssirun --checkpoint ../saved --every 0 "
                                "--on-loss " +
                                on_loss + " --on n2 perl ../program " + output +
                                "; exit ${PIPESTATUS[0]}";
    Spawn spawn = cluster_.Ours({"bash", "-c", command});
    spawn.directory = Path("work");
    spawn.in = Path("input");
    spawn.err = Path("err");
    // Both ends, so that neither open waits.
    auto both = Open(Path("input"), O_RDWR);
    REQUIRE(both);
    child_.emplace(spawn);
    auto writer = Open(Path("input"), O_WRONLY);
    REQUIRE(writer);
    writer_ = *std::move(writer);
    REQUIRE(
        Eventually([&] { return cluster_.Bodies("n2").size() == 1; }, kLimit));
  }

  // Writes lines up to `last`, and waits for the answers.
  void Answers(int last) {
    for (; next_ <= last; ++next_) {
      const std::string line = std::to_string(next_) + "\n";
      REQUIRE(::write(writer_.get(), line.data(), line.size()) ==
              static_cast<ssize_t>(line.size()));
      input_ += line;
    }
    const std::string wanted = "\n" + std::to_string(last) + "\n";
    INFO(ReadAllOf(Path("err")));
    REQUIRE(Eventually(
        [&] {
          return ReadAllOf(Path("work/output")).find(wanted) !=
                 std::string::npos;
        },
        kLimit));
  }
  void Save() {
    auto saved = cluster_.Ssictl({"checkpoint", Process()});
    INFO(saved.err);
    REQUIRE(Describe(saved.status) == "exit 0");
    REQUIRE(
        Eventually([&] { return cluster_.Bodies("n2").size() == 1; }, kLimit));
  }
  void LoseNode() { ::kill(cluster_.daemon("n2"), SIGKILL); }
  std::string End() {
    writer_.Reset();
    return Describe(child_->Wait(kLimit));
  }
  // What the same program answers natively.
  Output Natively() {
    std::ofstream(Path("lines")) << input_;
    Spawn spawn;
    spawn.command = {"perl", "../program"};
    spawn.directory = Path("native");
    spawn.in = Path("lines");
    return RunToEnd(spawn);
  }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return cluster_.directory() + "/" + name;
  }

 private:
  std::string Process() {
    for (pid_t pid : DescendantsOf(child_->pid())) {
      if (NameOf(pid) == "perl") {
        return std::to_string(pid);
      }
    }
    return "none";
  }

  std::string criu_ = CriuOrSkip();  // before all else
  Cluster cluster_;
  std::optional<Child> child_;
  UniqueFd writer_;
  int next_ = 1;
  std::string input_;
};

TEST_CASE("a job goes back to its checkpoint when a node is lost", "[sample]") {
  Pipeline job("restart");
  job.Answers(3);
  job.Save();
  job.Answers(6);
  job.LoseNode();
  job.Answers(9);
  CHECK(job.End() == "exit 5");
  Output native = job.Natively();
  CHECK(Describe(native.status) == "exit 5");
  CHECK(ReadAllOf(job.Path("work/output")) == native.out);
  CHECK(ReadAllOf(job.Path("work/log")) == ReadAllOf(job.Path("native/log")));
  CHECK_THAT(ReadAllOf(job.Path("err")),
             Catch::Contains("the job rolls back to checkpoint 1"));
}

TEST_CASE("an automatic restart cuts back only the job's output", "[sample]") {
  // The neighbour's line is the one that the job writes next.
  const std::string neighbour = GENERATE("", "7\n");
  Pipeline job("restart", ">> output");
  job.Answers(3);
  job.Save();
  job.Answers(6);
  std::ofstream(job.Path("work/output"), std::ios::app) << neighbour;
  job.LoseNode();
  job.Answers(9);
  CHECK(job.End() == "exit 5");
  std::string expected = job.Natively().out;
  expected.insert(expected.find("\n7\n") + 1, neighbour);
  CHECK(ReadAllOf(job.Path("work/output")) == expected);
  CHECK_THAT(ReadAllOf(job.Path("err")),
             Catch::Contains(neighbour.empty() ? "output was cut back"
                                               : "output is not truncated"));
}

TEST_CASE("a job set to fail on node loss explains how to restart it") {
  Pipeline job("fail");
  job.Answers(2);
  job.Save();
  job.LoseNode();
  CHECK(job.End() == "exit 125");
  CHECK_THAT(ReadAllOf(job.Path("err")),
             Catch::Contains("ssirun --restart " + job.Path("saved")));
}

}  // namespace
}  // namespace ssi::test
