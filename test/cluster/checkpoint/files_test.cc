// Regular files as standard streams of a job that is saved: it can go back in
// them, and who has started it goes on where it has left them.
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

// A folder with a job's input, and another one where it runs natively.
class Folders {
 public:
  Folders() {
    for (const char* name : {"work", "native"}) {
      fs::create_directory(Path(name));
      std::ofstream in(Path(name) + "/in");
      for (int i = 1; i <= 3000; ++i) {
        in << i << "\n";
      }
    }
  }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return cluster_.folder() + "/" + name;
  }
  [[nodiscard]] const Cluster& cluster() const { return cluster_; }

  // `command` is for bash, with ssirun and its options as "$@".
  [[nodiscard]] Spawn Bash(const std::string& folder,
                           const std::string& command,
                           std::vector<std::string> options) const {
    options.insert(options.begin(), {"bash", "-c", command, "bash"});
    Spawn spawn = cluster_.Ours(std::move(options));
    spawn.folder = Path(folder);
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

TEST_CASE("a job goes back in its input and output, also after a restart",
          "[sample]") {
  const Folders folders;
  const std::string command = R"(exec "$@" <in >out)";
  Child job(folders.Bash("work", command,
                         {kSsirun, "--checkpoint", "../saved", "--every", "0",
                          "perl", "-e", kTwice}));
  REQUIRE(folders.Has("work/out", "read\n"));
  folders.SaveAndKill(job, "work/out", "00003000\n");
  std::ofstream(folders.Path("end")) << "\n";
  // It has written over the beginning since: that is as it was, too.
  Output done = RunToEnd(folders.Bash("work", R"("$@" </dev/null >/dev/null)",
                                      {kSsirun, "--restart", "../saved"}));
  INFO(ReadAllOf(folders.Path("err")));
  CHECK(Describe(done.status) == "exit 4");
  Output native =
      RunToEnd(folders.Bash("native", command, {"perl", "-e", kTwice}));
  CHECK(Describe(native.status) == "exit 4");
  CHECK(ReadAllOf(folders.Path("work/out")) ==
        ReadAllOf(folders.Path("native/out")));
}

TEST_CASE("jobs go on in a file where the one before has left it", "[sample]") {
  const Folders folders;
  const std::string command =
      R"({ ${1+"$1"} $2 head -n 2; echo between; ${1+"$1"} $3 head -n 1;
           ${1+"$1"} $2 sh -c 'echo error >&2; echo output'; wc -l; }
         <in >out 2>&1)";
  Output done = RunToEnd(folders.Bash(
      "work", command, {kSsirun, "--checkpoint ../saved", "--engine criu"}));
  CHECK(Describe(done.status) == "exit 0");
  Output native = RunToEnd(folders.Bash("native", command, {}));
  CHECK(Describe(native.status) == "exit 0");
  CHECK(ReadAllOf(folders.Path("work/out")) ==
        ReadAllOf(folders.Path("native/out")));
}

// The folder of its output is gone, and a file has its name.
TEST_CASE("a job goes on without an output that cannot be opened", "[sample]") {
  const Folders folders;
  fs::create_directory(folders.Path("logs"));
  Child job(folders.Bash("work", R"(exec "$@" <in >../logs/out)",
                         {kSsirun, "--checkpoint", "../saved", "--every", "0",
                          "perl", "-e", kTwice}));
  REQUIRE(folders.Has("logs/out", "read\n"));
  folders.SaveAndKill(job, "logs/out", "00003000\n");
  fs::remove_all(folders.Path("logs"));
  std::ofstream(folders.Path("logs")) << "\n";
  std::ofstream(folders.Path("end")) << "\n";
  Output done = RunToEnd(folders.Bash("work", R"("$@" >/dev/null)",
                                      {kSsirun, "--restart", "../saved"}));
  CHECK(Describe(done.status) == "exit 4");
  CHECK_THAT(
      ReadAllOf(folders.Path("err")),
      Catch::Contains("logs/out") && Catch::Contains("cannot be opened"));
}

TEST_CASE("a roll-back does not move the only copy of an input away",
          "[sample]") {
  (void)CriuOrSkip();
  const Folders folders;
  // A file from the last second before the job's start would be copied.
  const auto written = fs::last_write_time(folders.Path("work/in"));
  REQUIRE(Eventually(
      [&] { return fs::file_time_type::clock::now() > written + 1200ms; },
      kLimit));
  const std::string ssirun = std::string(SSI_BIN_DIR) + "/ssirun";
  const std::string saved = "../saved-gr\xf6\xdf";  // not UTF-8
  Child front(folders.Bash(
      "work", R"(exec "$@" >../out)",
      {ssirun, "--checkpoint", saved, "--save-limit", "1K", "bash", "-c",
       "echo begun; until [ -e ../go ]; do sleep .05; done; gzip in; echo "
       "packed; until [ -e ../end ]; do sleep .05; done"}));
  REQUIRE(folders.Has("out", "begun"));
  folders.SaveAndKill(front, "out", "packed");
  std::ofstream(folders.Path("end")).close();
  auto restart = [&] {
    return Describe(
        Child(folders.Bash("work", R"(exec "$@" >>../out)",
                           {ssirun, "--restart", saved, "--rollback"}))
            .Wait(kLimit));
  };
  CHECK(restart() == "exit 125");
  CHECK(folders.Has("err", "work/in is gone"));
  CHECK(fs::exists(folders.Path("work/in.gz")));
  fs::copy_file(folders.Path("native/in"), folders.Path("work/in"));
  fs::last_write_time(folders.Path("work/in"), written);
  CHECK(restart() == "exit 0");
}

}  // namespace
}  // namespace ssi::test
