// Saves jobs that hold each kind of kernel object in unusual states. The table
// is in test/hosts/objects. Every row must give the native result when the job
// runs on, restarts on another host and migrates whole, or else be refused in
// the words that the row expects.
#include <cstdlib>
#include <sstream>

#include <catch2/catch.hpp>
#include <fmt/format.h>

#include "hosts/hosts.h"
#include "support/criu.h"

namespace ssi::test {
namespace {

constexpr const char* kShellFunctions = R"(
await() { until [ -e ../$1 ]; do sleep .01; ((SECONDS < 15)) || return; done; }
begin() { # PREFIX...: runs the row up to its pause
  cd /srv/$ROW; rm -rf ./*; mkdir job; cd job
  $TABLE outside $ROW </dev/null >/dev/null 2>&1 &
  await prepared
  "$@" $TABLE job $ROW </dev/null >../out 2>../err & echo $! >../pid; disown
  await paused || { cat ../err >&2; false; }
}
finish() { # prints the row's output, and kills the job
  touch ../go; await done || cat ../err; cat ../out
  kill -9 $(<../pid); touch ../over
  flock ../neighbour true
}
ulimit -Sn 1024; ulimit -Hn 4096; ulimit -u 2000
mkdir -p /srv/$ROW/job; cd /srv/$ROW/job
)";

class Row {
 public:
  // `line` is "NAME|REFUSAL OF A CHECKPOINT|REFUSAL OF A MIGRATION".
  Row(const Hosts& hosts, std::string table, const std::string& line)
      : hosts_(hosts), table_(std::move(table)) {
    std::istringstream fields(line);
    for (std::string* field : {&name_, &not_saved_, &not_moved_}) {
      std::getline(fields, *field, '|');
    }
    native_ = Run("a", "begin && finish");
    CHECK_THAT(native_, Catch::EndsWith("\nfinished\n"));
  }

  void CheckRestart() const {
    const bool saved = Request("--checkpoint ../saved --every 0",
                               "checkpoint $(<../pid)", not_saved_);
    CHECK(Run("a", "finish; flock ../saved/lock true") == native_);
    if (saved) {
      INFO("after the restart");
      CHECK(Run("b",
                "rmdir ../done; touch ../end; timeout -k 1 15 "
                "~/.cache/ssi/programs/*/ssirun "
                "--restart ../saved --rollback </dev/null >>../out 2>../words "
                "|| cat ../words ../err; cat ../out") == native_);
    }
  }

  void CheckMigration() const {
    INFO("as a whole job");
    if (Request("--engine criu", "migrate $(<../pid) b", not_moved_)) {
      CHECK(hosts_.IsOn("b", "python3"));
    }
    CHECK(Run("a", "finish") == native_);
    CHECK(Eventually([this] { return !hosts_.IsOn("b", "python3"); },
                     std::chrono::seconds(30)));
  }

 private:
  // Starts the job and calls ssictl at its pause. Returns false on a refusal.
  [[nodiscard]] bool Request(const std::string& options,
                             const std::string& request,
                             const std::string& expected) const {
    const std::string refusal =
        Run("a", fmt::format("begin ssirun {} && {{ ssictl {} >../words 2>&1 "
                             "|| cat ../words; }}",
                             options, request));
    if (expected.empty()) {
      CHECK(refusal == "");
    } else {
      CHECK_THAT(refusal, Catch::Contains(expected));
    }
    return refusal.empty();
  }

  [[nodiscard]] std::string Run(const std::string& host,
                                const std::string& command) const {
    const Output run =
        hosts_.Run(host, fmt::format("TABLE='{}' ROW={}{}{}", table_, name_,
                                     kShellFunctions, command));
    CHECK(run.err == "");
    return run.out;
  }

  const Hosts& hosts_;
  std::string table_;
  std::string name_;
  std::string not_saved_;
  std::string not_moved_;
  std::string native_;
};

// `selection` is a module of the table, or "sample". SSI_TEST_ROWS narrows it
// by a regular expression.
void CheckRows(const std::string& selection) {
  (void)CriuOrSkip();
  const HostCluster hosts({"a", "b"});
  std::filesystem::copy(
      std::string(SSI_SOURCE_DIR) + "/test/hosts/objects",
      fmt::format("/proc/{}/root/srv/objects", hosts.InitOf("a")));
  hosts.Must("root@a", "chmod -R a+rwX /srv/objects");
  const std::string table = "python3 -S /srv/objects";
  const char* only = std::getenv("SSI_TEST_ROWS");
  std::istringstream lines(
      hosts.Must("a", fmt::format("{} list {} | grep -E '{}'", table, selection,
                                  only == nullptr ? "." : only)));
  for (std::string line; std::getline(lines, line);) {
    INFO("row " << line);
    const Row row(hosts, table, line);
    row.CheckRestart();
    // A job with locks does not migrate (cluster/whole/locks_test.cc).
    if (!line.starts_with("lease_") && !line.starts_with("lock_")) {
      row.CheckMigration();
    }
  }
}

TEST_CASE("common kernel objects survive a restart", "[hosts][sample]") {
  CheckRows("sample");
}

TEST_CASE("blocked calls survive a restart", "[hosts]") {
  CheckRows("calls");
}

TEST_CASE("sockets survive a restart", "[hosts]") {
  CheckRows("sockets");
}

TEST_CASE("files and pipes survive a restart", "[hosts]") {
  CheckRows("files");
}

TEST_CASE("mappings and their states survive a restart", "[hosts]") {
  CheckRows("memory");
}

TEST_CASE("timers and events survive a restart", "[hosts]") {
  CheckRows("events");
}

TEST_CASE("processes and their IPC survive a restart", "[hosts]") {
  CheckRows("processes");
}

TEST_CASE("System V objects are attributed to their users", "[hosts]") {
  CheckRows("unattributed");
}

}  // namespace
}  // namespace ssi::test
