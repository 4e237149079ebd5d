// The figures for Prometheus, checked by its own tool, and the dashboard that
// uses them.
#include "node/web/metrics.h"

#include <fstream>
#include <iterator>
#include <regex>
#include <set>
#include <sstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::web {
namespace {

// With a name as no node can have it.
wire::Picture MakePicture() {
  wire::Picture picture;
  picture.set_time(5000);
  for (const char* name : {"n1", "a \"b\" \\c\nd"}) {
    auto& node = *picture.add_nodes();
    node.set_state("up");
    node.mutable_info()->set_name(name);
    node.mutable_info()->add_cpus(0);
    node.mutable_info()->set_memory_total(std::uint64_t{64} << 30);
    node.mutable_load()->set_speed(1.25);
  }
  picture.add_nodes()->mutable_info()->set_name("n3");
  (*picture.mutable_nodes(0)->mutable_dropped())["old"] = 4;
  for (const char* where : {"n1", "n2", "n2"}) {
    auto& process = *picture.add_processes();
    process.set_home("n1");
    process.set_where(where);
  }
  picture.add_processes()->set_guest(true);
  picture.mutable_totals()->set_moved(12);
  picture.mutable_totals()->set_stayed(3);
  picture.mutable_totals()->set_bytes(1 << 20);
  picture.mutable_totals()->set_frozen_seconds(0.5);
  auto& batch = *picture.add_batches();
  batch.set_lines(100);
  batch.set_running(4);
  batch.set_done(30);
  batch.set_failed(1);
  batch.mutable_direct()->set_ready(5);
  batch.mutable_direct()->set_saved(2);
  picture.add_processes()->mutable_direct();
  for (double taken : {4000, 3000, 4500}) {
    auto& job = *picture.add_jobs();
    job.mutable_checkpoints()->set_folder("/saved");
    job.mutable_checkpoints()->set_newest(2);
    job.mutable_checkpoints()->set_taken_at(taken);
  }
  return picture;
}

bool HasLine(const std::string& text, const std::string& line) {
  return ("\n" + text).find("\n" + line + "\n") != std::string::npos;
}

test::Output Promtool(const std::string& text,
                      std::vector<std::string> arguments,
                      const test::TemporaryDirectory& directory) {
  std::ofstream(directory.path() + "/metrics") << text;
  test::Spawn spawn;
  spawn.command = {"promtool"};
  spawn.command.insert(spawn.command.end(), arguments.begin(), arguments.end());
  spawn.directory = directory.path();
  spawn.in = directory.path() + "/metrics";
  return test::RunToEnd(spawn);
}

TEST_CASE("metrics are printed one per line") {
  auto text = MetricsText(MakePicture(), {}, MetricsFormat::kText);
  INFO(text);
  CHECK(HasLine(text, "ssi_node_up{node=\"n1\"} 1"));
  CHECK(HasLine(text, "ssi_node_up{node=\"n3\"} 0"));
  CHECK(HasLine(text, R"(ssi_node_up{node="a \"b\" \\c\nd"} 1)"));
  CHECK(HasLine(text, "ssi_processes{place=\"here\"} 1"));
  CHECK(HasLine(text, "ssi_processes{place=\"away\"} 2"));
  CHECK(HasLine(text, "ssi_moves_total{outcome=\"moved\"} 12"));
  CHECK(HasLine(text, "ssi_moved_bytes_total 1048576"));
  CHECK(HasLine(text, "ssi_frozen_seconds_total 0.5"));
  CHECK(HasLine(text, "ssi_dropped_datagrams_total{reason=\"old\"} 4"));
  CHECK(HasLine(text, "ssi_batch_lines{state=\"waiting\"} 65"));
  CHECK(HasLine(text, "ssi_direct_tasks{state=\"running\"} 4"));
  CHECK(HasLine(text, "ssi_direct_tasks{state=\"ready\"} 3"));
  CHECK(HasLine(text, "ssi_direct_tasks{state=\"saved\"} 2"));
  CHECK(HasLine(text, "ssi_checkpoint_age_seconds 2000"));
  CHECK_FALSE(HasLine(text, "ssi_node_cpus{node=\"n3\"} 0"));  // it is down
}

TEST_CASE("the age of checkpoints covers tasks") {
  wire::TaskCheckpoints tasks;
  tasks.set_oldest(1000);
  tasks.set_failing(2);
  const auto text = MetricsText(MakePicture(), tasks, MetricsFormat::kText);
  CHECK(HasLine(text, "ssi_checkpoint_age_seconds 4000"));
  CHECK(HasLine(text, "ssi_checkpoint_failing_jobs 2"));
}

TEST_CASE("promtool accepts the metrics") {
  test::SkipTestWithout("promtool");
  test::TemporaryDirectory directory;
  auto checked = Promtool(MetricsText(MakePicture(), {}, MetricsFormat::kText),
                          {"check", "metrics"}, directory);
  CHECK(test::Describe(checked.status) == "exit 0");
  CHECK(checked.out + checked.err == "");
}

// The tool reads OpenMetrics where it stores samples, which need a time.
TEST_CASE("promtool reads the metrics as OpenMetrics") {
  test::SkipTestWithout("promtool");
  test::TemporaryDirectory directory;
  auto text = MetricsText(MakePicture(), {}, MetricsFormat::kOpenMetrics);
  auto timed = std::regex_replace(
      text, std::regex("^(ssi_.*)$", std::regex::multiline), "$1 1700000000");
  auto read =
      Promtool(timed, {"tsdb", "create-blocks-from", "openmetrics", "metrics"},
               directory);
  INFO(timed << read.err);
  CHECK(test::Describe(read.status) == "exit 0");
  auto cut = timed.substr(0, timed.find("# EOF"));
  auto refused = Promtool(
      cut, {"tsdb", "create-blocks-from", "openmetrics", "metrics"}, directory);
  CHECK(test::Describe(refused.status) != "exit 0");
}

std::set<std::string> NamesIn(const std::string& text,
                              const std::string& pattern) {
  const std::regex expression(pattern, std::regex::multiline);
  std::set<std::string> names;
  for (std::sregex_iterator at(text.begin(), text.end(), expression), end;
       at != end; ++at) {
    names.insert((*at)[1]);
  }
  return names;
}

TEST_CASE("the dashboard queries only existing metrics") {
  std::ifstream file(std::string(SSI_SOURCE_DIR) + "/share/grafana-ssi.json");
  REQUIRE(file);
  std::string dashboard{std::istreambuf_iterator<char>(file), {}};
  auto there = NamesIn(MetricsText(MakePicture(), {}, MetricsFormat::kText),
                       R"(^(ssi_\w+))");
  auto asked = NamesIn(dashboard, R"(\b(ssi_\w+))");
  CHECK(asked.size() > 8);
  for (const auto& name : asked) {
    INFO(name);
    CHECK(there.contains(name));
  }
}

}  // namespace
}  // namespace ssi::web
