// Whole screens, as a person sees them.
#include "node/monitor/screen.h"

#include <catch2/catch.hpp>

#include "support/child.h"
#include "unit/node/monitor/cluster_model.h"

namespace ssi::monitor {
namespace {

// Its lines; each is as wide as the screen, or empty.
std::string Screen(const Model& model, std::size_t width, std::size_t height) {
  auto lines = Render(model, width, height);
  CHECK(lines.size() == height);
  std::string text = "\n";
  for (const auto& line : lines) {
    std::string whole;
    for (const auto& piece : line) {
      whole += piece.text;
    }
    CHECK((whole.empty() || whole.size() == width));
    text += PlainText(line) + "\n";
  }
  return text;
}

// Of a file, which a person can look at.
std::string Expected(const std::string& name) {
  return "\n" + test::ReadAllOf(std::string(SSI_SOURCE_DIR) +
                                "/test/unit/node/monitor/screens/" + name);
}

TEST_CASE("screens of 80 x 24, and of others") {
  Model model = SmallCluster();
  CHECK(Screen(model, 80, 24) == Expected("80x24"));
  CHECK(Screen(model, 40, 10) == Expected("40x10"));
  CHECK(Screen(model, 120, 12) == Expected("120x12"));
  model.mode = Mode::kHelp;
  CHECK(Screen(model, 80, 24) == Expected("help"));
}

TEST_CASE("direct tasks are shown with their whole number, and counted") {
  Model model = SmallCluster();
  auto& task = *model.processes.add_processes();
  task.set_pid(1'234'500'001);
  task.set_state("unreachable");
  model.direct = {1, 4, 3, 2, "no room"};
  for (const auto& text : {Screen(model, 80, 24), RenderAll(model, 80)}) {
    CHECK_THAT(
        text,
        Catch::Contains("1234500001 ") && Catch::Contains(" unreachable ") &&
            Catch::Contains("4 running, 3 ready, 2 saved; waiting: no room"));
  }
}

TEST_CASE("workers are listed, in at most a third of the screen") {
  Model model = SmallCluster();
  auto& pool = *model.nodes.add_pools();
  for (int job = 4700; job < 4720; ++job) {
    pool.add_workers()->set_job(std::to_string(job));
  }
  CHECK_THAT(Screen(model, 80, 24), Catch::Contains("4705") &&
                                        !Catch::Contains("4706") &&
                                        Catch::Contains("lists the rest"));
  CHECK_THAT(RenderAll(model, 80), Catch::Contains("4719"));
}

TEST_CASE("colors mark full nodes and remote or selected processes") {
  Model model = SmallCluster();
  auto lines = Render(model, 80, 24);
  CHECK(lines[2][3].style == Style::kGood);  // load of n1
  CHECK(lines[3][3].style == Style::kBad);   // and of n2
  CHECK(lines[4][0].style == Style::kBad);   // n3 is down
  CHECK(lines[6][0].style == Style::kChosen);
  CHECK(lines[7][0].style == Style::kPlain);
}

TEST_CASE("no screen is too small") {
  Model model = SmallCluster();
  for (Mode mode : {Mode::kProcesses, Mode::kNodes, Mode::kFilter, Mode::kMove,
                    Mode::kHelp}) {
    model.mode = mode;
    for (std::size_t width : {1U, 2U, 7U, 13U, 30U}) {
      for (std::size_t height : {1U, 2U, 3U, 4U, 5U, 6U}) {
        INFO(width << " x " << height);
        Screen(model, width, height);
      }
    }
  }
}

Model LargeCluster() {
  Model model;
  for (int i = 1; i <= 50; ++i) {
    AddNode(model, "node" + std::to_string(i), 8, i % 9);
  }
  for (int i = 0; i < 100; ++i) {
    AddProcess(model, 1000 + i, "n1", 1.0 / (i + 1),
               "job " + std::to_string(i));
  }
  FixSelection(model);
  return model;
}

TEST_CASE("the selection stays visible in long lists") {
  Model model = LargeCluster();
  auto shows = [&model](const std::string& text) {
    return Screen(model, 80, 24).find(text) != std::string::npos;
  };
  CHECK(shows("job 0"));
  CHECK_FALSE(shows("job 60"));
  Press(model, {Key::Kind::kLast}, PageOf(model, 24));
  CHECK(shows("job 99"));
  CHECK(shows("node10 "));
  CHECK_FALSE(shows("node50"));
  Press(model, {Key::Kind::kTab}, 1);
  Press(model, {Key::Kind::kLast}, PageOf(model, 24));
  CHECK(shows("node50"));
}

TEST_CASE("trouble, messages and questions have their lines") {
  Model model = SmallCluster();
  model.trouble = "ssid has not answered for 5s: data is stale";
  model.message = "process 102 is on n2 (9.0 ms)";
  auto lines = Render(model, 80, 24);
  CHECK(PlainText(lines.front()) == model.trouble);
  CHECK(lines.front()[0].style == Style::kBad);
  CHECK(PlainText(lines.back()) == model.message);
  Press(model, {Key::Kind::kCharacter, 'm'}, 1);
  CHECK(PlainText(Render(model, 80, 24).back()) ==
        "move 102 to n1  (arrows or name, Enter moves, Esc cancels)");
}

TEST_CASE("ssimon --once shows all rows regardless of screen size") {
  std::string text = RenderAll(LargeCluster(), 300);
  CHECK(text.find("node50") != std::string::npos);
  CHECK(text.find("job 99\n") != std::string::npos);
  CHECK(std::ranges::count(text, '\n') == 1 + 1 + 50 + 1 + 100);
}

}  // namespace
}  // namespace ssi::monitor
