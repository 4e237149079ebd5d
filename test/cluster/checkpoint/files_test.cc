// Tests regular files as standard streams of a checkpointed job. The job can
// seek in them, and its caller continues at the offset where the job stopped.
#include <signal.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/cluster.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

constexpr auto kLimit = 30s;

// Reads its input twice, and writes the number of lines before all else when it
// knows it; then it waits for another file.
constexpr const char* kTwice =
    R"($| = 1; my $n = 0; printf "%08d\n", 0; $n++ while <STDIN>;
       sub await { until (-e $_[0]) { select(undef, undef, undef, 0.01) } }
       print "read\n"; await("../go"); seek(STDIN, 0, 0);
       while (<STDIN>) { $sum += $_ } print "sum $sum\n";
       seek(STDOUT, 0, 0); printf "%08d\n", $n; await("../end"); exit 4)";

// A directory with a job's input, and another one where it runs natively.
class Directories {
 public:
  Directories() {
    for (const char* name : {"work", "native"}) {
      fs::create_directory(Path(name));
      std::ofstream in(Path(name) + "/in");
      for (int i = 1; i <= 3000; ++i) {
        in << i << "\n";
      }
    }
  }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return cluster_.directory() + "/" + name;
  }
  [[nodiscard]] const Cluster& cluster() const { return cluster_; }

  // `command` is for bash, with ssirun and its options as "$@".
  [[nodiscard]] Spawn Bash(const std::string& directory,
                           const std::string& command,
                           std::vector<std::string> options) const {
    options.insert(options.begin(), {"bash", "-c", command, "bash"});
    Spawn spawn = cluster_.Ours(std::move(options));
    spawn.directory = Path(directory);
    spawn.err = Path("err");
    return spawn;
  }
  [[nodiscard]] bool Has(const std::string& name,
                         const std::string& text) const {
    return Eventually(
        [&] { return ReadAllOf(Path(name)).find(text) != std::string::npos; },
        kLimit);
  }
  // Saves the job of `front`, lets it go on until `name` has `text`, and kills
  // it.
  void SaveAndKill(Child& front, const std::string& name,
                   const std::string& text) const {
    Output saved =
        cluster_.Ssictl({"checkpoint", std::to_string(front.pid())}, kLimit);
    INFO(saved.err);
    REQUIRE(Describe(saved.status) == "exit 0");
    std::ofstream(Path("go")) << "\n";
    REQUIRE(Has(name, text));
    front.Kill(SIGKILL);
    REQUIRE(front.Wait(kLimit));
  }

 private:
  std::string criu_ = CriuOrSkip();  // before all else
  Cluster cluster_;
};

const std::string kSsirun = std::string(SSI_BIN_DIR) + "/ssirun";

TEST_CASE("a job can seek in its input and output, also after a restart",
          "[sample]") {
  const Directories directories;
  const std::string command = R"(exec "$@" <in >out)";
  Child job(directories.Bash("work", command,
                             {kSsirun, "--checkpoint", "../saved", "--every",
                              "0", "perl", "-e", kTwice}));
  REQUIRE(directories.Has("work/out", "read\n"));
  directories.SaveAndKill(job, "work/out", "00003000\n");
  std::ofstream(directories.Path("end")) << "\n";
  // It has written over the beginning since: that is as it was, too.
  Output done =
      RunToEnd(directories.Bash("work", R"("$@" </dev/null >/dev/null)",
                                {kSsirun, "--restart", "../saved"}));
  INFO(ReadAllOf(directories.Path("err")));
  CHECK(Describe(done.status) == "exit 4");
  Output native =
      RunToEnd(directories.Bash("native", command, {"perl", "-e", kTwice}));
  CHECK(Describe(native.status) == "exit 4");
  CHECK(ReadAllOf(directories.Path("work/out")) ==
        ReadAllOf(directories.Path("native/out")));
}

TEST_CASE("a job continues at the file offset that the previous job left",
          "[sample]") {
  const Directories directories;
  const std::string command =
      R"({ ${1+"$1"} $2 head -n 2; echo between; ${1+"$1"} $3 head -n 1;
           ${1+"$1"} $2 sh -c 'echo error >&2; echo output'; wc -l; }
         <in >out 2>&1)";
  Output done = RunToEnd(directories.Bash(
      "work", command, {kSsirun, "--checkpoint ../saved", "--engine criu"}));
  CHECK(Describe(done.status) == "exit 0");
  Output native = RunToEnd(directories.Bash("native", command, {}));
  CHECK(Describe(native.status) == "exit 0");
  CHECK(ReadAllOf(directories.Path("work/out")) ==
        ReadAllOf(directories.Path("native/out")));
}

// The directory of its output is gone, and a file has its name.
TEST_CASE("a job restarts without an output that cannot be opened",
          "[sample]") {
  const Directories directories;
  fs::create_directory(directories.Path("logs"));
  Child job(directories.Bash("work", R"(exec "$@" <in >../logs/out)",
                             {kSsirun, "--checkpoint", "../saved", "--every",
                              "0", "perl", "-e", kTwice}));
  REQUIRE(directories.Has("logs/out", "read\n"));
  directories.SaveAndKill(job, "logs/out", "00003000\n");
  fs::remove_all(directories.Path("logs"));
  std::ofstream(directories.Path("logs")) << "\n";
  std::ofstream(directories.Path("end")) << "\n";
  Output done = RunToEnd(directories.Bash("work", R"("$@" >/dev/null)",
                                          {kSsirun, "--restart", "../saved"}));
  CHECK(Describe(done.status) == "exit 4");
  CHECK_THAT(
      ReadAllOf(directories.Path("err")),
      Catch::Contains("logs/out") && Catch::Contains("cannot be opened"));
}

TEST_CASE("a rollback brings back an input that is too large to copy",
          "[sample]") {
  (void)CriuOrSkip();
  const Directories directories;
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  const std::string saved = "../saved-gr\xf6\xdf";  // not UTF-8
  Child front(directories.Bash(
      "work", R"(exec "$@" >../out)",
      {ssirun, "--checkpoint", saved, "--save-limit", "1K", "bash", "-c",
       "echo begun; until [ -e ../go ]; do sleep .05; done; gzip in; echo "
       "packed; until [ -e ../end ]; do sleep .05; done"}));
  REQUIRE(directories.Has("out", "begun"));
  directories.SaveAndKill(front, "out", "packed");
  std::ofstream(directories.Path("end")).close();
  auto restart = [&] {
    return Describe(
        Child(directories.Bash("work", R"(exec "$@" >>../out)",
                               {ssirun, "--restart", saved, "--rollback"}))
            .Wait(kLimit));
  };
  CHECK(restart() == "exit 0");
  CHECK(directories.Has("err", "work/in is gone"));
  CHECK(
      Describe(RunToEnd(directories.Bash("work", "zcmp in.gz ../native/in", {}))
                   .status) == "exit 0");
}

}  // namespace
}  // namespace ssi::test
