// Programs that draw on a terminal and are driven by keys: natively, then on
// other nodes, where they hop between the keys.
#include <functional>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "cluster/programs/words.h"
#include "cluster/signals/terminal.h"
#include "support/cluster.h"
#include "support/modes.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr const char* kEscape = "\x1b";
const std::string kSsirun = std::string(SSI_BIN_DIR) + "/ssirun";

class Screen {
 public:
  // Natively without a cluster.
  Screen(const Cluster* cluster, const std::vector<std::string>& program,
         const std::string& directory)
      : cluster_(cluster),
        terminal_(Command(cluster, program), Environment(cluster), directory) {}

  void Type(const std::string& keys) { terminal_.Type(keys); }
  void Sees(const std::string& text) {
    bool seen = terminal_.Await(text);
    INFO("waited for: " << text << "\non the terminal:\n"
                        << terminal_.printed());
    REQUIRE(seen);
  }
  void Resize(unsigned short rows) { terminal_.Resize(rows, 80); }
  // While it waits for a key.
  void Hop(const std::string& node) {
    if (cluster_ == nullptr) {
      return;
    }
    std::string pid = std::to_string(DescendantsOf(terminal_.pid()).back());
    Output moved;
    // Refused while it is on its way; it may have come home by itself.
    bool hopped = Eventually(
        [&] {
          moved = cluster_->Ssictl({"migrate", pid, node});
          return Describe(moved.status) == "exit 0" ||
                 moved.err.find("on " + node + " already") != std::string::npos;
        },
        15s);
    INFO(moved.err);
    REQUIRE(hopped);
    if (node != "n1") {
      CHECK(cluster_->Bodies(node).size() == 1);
    }
  }
  void Ends() { CHECK(Describe(terminal_.Wait(15s)) == "exit 0"); }

 private:
  static std::vector<std::string> Command(const Cluster* cluster,
                                          std::vector<std::string> program) {
    if (cluster != nullptr) {
      program.insert(program.begin(), {kSsirun, "--on", "n2", "--"});
    }
    return program;
  }
  static std::map<std::string, std::string> Environment(
      const Cluster* cluster) {
    std::map<std::string, std::string> environment;
    if (cluster != nullptr) {
      environment = cluster->environment();
    }
    environment["TERM"] = "vt100";
    environment["LESS"] = "";
    environment["LC_ALL"] = "C";
    return environment;
  }

  const Cluster* cluster_;
  Terminal terminal_;
};

// `drive` with the program natively and away; the directory's files are the
// same.
void CheckOnScreen(const std::string& setup,
                   const std::vector<std::string>& program,
                   const std::function<void(Screen&)>& drive) {
  TemporaryDirectory directory;
  Cluster cluster(3);
  std::vector<RunResult> results;
  for (const Cluster* place : {static_cast<const Cluster*>(nullptr),
                               static_cast<const Cluster*>(&cluster)}) {
    INFO((place == nullptr ? "natively" : "away"));
    std::string in =
        directory.path() + (place == nullptr ? "/native" : "/away");
    Spawn make;
    make.command = {
        "sh", "-ec",
        "mkdir -p '" + in + "/work'; cd '" + in + "/work'; " + setup};
    REQUIRE(Describe(RunToEnd(make).status) == "exit 0");
    Screen screen(place, program, in + "/work");
    drive(screen);
    screen.Ends();
    results.push_back(ResultOf(in, "", ""));
  }
  CheckSame(results[0], results[1]);
}

const std::string kLines =
    "i=0; while [ $i -lt 500 ]; do i=$((i + 1)); echo \"line $i of 500\"; done "
    ">text";

TEST_CASE("less") {
  CheckOnScreen(kLines, {"less", "text"}, [](Screen& less) {
    less.Sees("line 23 of 500");
    less.Hop("n3");
    less.Type(" ");
    less.Sees("line 46 of 500");
    less.Type("G");
    less.Sees("line 500 of 500");
    less.Hop("n1");
    less.Hop("n2");
    less.Type("?line 250\r");
    less.Sees("line 250");
    less.Resize(10);
    less.Type("g");
    less.Sees("line 9 of 500");
    less.Type("q");
  });
}

TEST_CASE("vim") {
  CheckOnScreen(kLines, {"vim", "-u", "NONE", "-i", "NONE", "-N", "text"},
                [](Screen& vim) {
                  vim.Sees("line 23 of 500");
                  vim.Type("Oa line from afar");
                  vim.Sees("from afar");
                  vim.Hop("n3");
                  vim.Type(std::string(kEscape) + ":%s/of 500/of many/\r");
                  vim.Sees("500 substitutions");
                  vim.Hop("n1");
                  vim.Hop("n2");
                  vim.Type("Gdd:w\r");
                  vim.Sees("written");
                  vim.Type("ggyyGp:sort\r");
                  vim.Type(":w copy\r");
                  vim.Sees("written");
                  vim.Type(":q!\r");
                });
}

TEST_CASE("vim -es") {
  CheckInAllModes([](double scale) {
    return Program{
        .name = "vim",
        .setup = Words(scale, 60000),
        .command = {"vim", "-u", "NONE", "-i", "NONE", "-n", "-es", "-c",
                    R"(%s/\v(\d+) /\=submatch(1) * 3 % 1000 . " "/g)", "-c",
                    "sort u", "-c", "w! sorted", "-c", "q!", "words"}};
  });
}

}  // namespace
}  // namespace ssi::test
