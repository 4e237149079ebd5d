// Tests a node that is warned of its shutdown, with fake jobs and guests.
#include "node/hosting/preemption_handler.h"

#include <map>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

class EndingNode {
 public:
  explicit EndingNode(Nanos for_guests = 1min) : limit(for_guests) {}

  void AddJob(std::int32_t pid, const std::string& directory,
              const std::string& home = "n1") {
    auto& job = *jobs.add_jobs();
    job.set_pid(pid);
    job.set_home(home);
    job.mutable_checkpoints()->set_folder(directory);
  }
  void AddGuest(std::int32_t pid, const std::string& home) {
    auto& guest = *processes.add_processes();
    guest.set_pid(pid);
    guest.set_home(home);
    guest.set_guest(true);
  }
  PreemptionHandler::Respond Told() {
    return [this](const wire::Response& response) {
      told.push_back(response.jobs());
    };
  }
  template <typename Done>
  void RunUntil(Done done) {
    for (int i = 0; i < 1000 && !done(); ++i) {
      loop.run_one_for(10ms);
      loop.restart();
    }
    REQUIRE(done());
  }

  Nanos limit;
  Loop loop;
  wire::JobsResponse jobs;
  wire::ProcessesResponse processes;
  bool closed = false;
  std::vector<std::string> not_asked;  // homes
  int times_asked = 0;
  std::map<std::int32_t, PreemptionHandler::Respond> being_saved;
  std::vector<wire::JobsResponse> told;
  PreemptionHandler ending{loop, "n1", {"n1", "n2"}, MakeHooks(), limit};

 private:
  PreemptionHandler::Hooks MakeHooks() {
    PreemptionHandler::Hooks hooks;
    hooks.take_no_more_guests = [this] {
      closed = true;
    };
    hooks.ask_guests_to_leave = [this](const std::string&,
                                       const std::vector<std::string>& homes) {
      ++times_asked;
      not_asked = homes;
    };
    hooks.knows_guests = [] {
      return true;
    };
    hooks.processes = [this](const PreemptionHandler::Respond& respond) {
      wire::Response response;
      *response.mutable_processes() = processes;
      respond(std::move(response));
    };
    hooks.jobs = [this](const PreemptionHandler::Respond& respond) {
      wire::Response response;
      *response.mutable_jobs() = jobs;
      respond(std::move(response));
    };
    hooks.save = [this](std::int32_t pid, PreemptionHandler::Respond respond) {
      being_saved[pid] = std::move(respond);
    };
    return hooks;
  }
};

TEST_CASE("a direct task is waited for even if its home ends too") {
  EndingNode node(200ms);
  node.AddGuest(5'000'001, "n2");
  node.processes.mutable_processes(0)->mutable_direct();
  node.ending.Begin(node.Told());
  node.RunUntil([&] { return !node.told.empty(); });
  REQUIRE(node.told[0].jobs_size() == 1);
  CHECK(node.told[0].jobs(0).pid() == 5'000'001);
}

TEST_CASE("own jobs with checkpoints are saved, and all jobs are reported") {
  EndingNode node;
  node.AddJob(1, "/saved");
  node.AddJob(2, "");
  node.AddJob(3, "/other", "n9");  // is here as a whole
  node.ending.Begin(node.Told());
  node.ending.Begin(node.Told());  // a second signal
  CHECK(node.closed);
  REQUIRE(node.being_saved.size() == 1);
  REQUIRE(node.being_saved.contains(1));
  node.loop.run_for(200ms);
  CHECK(node.told.empty());
  node.jobs.mutable_jobs(0)->mutable_checkpoints()->set_newest(4);
  node.being_saved[1]({});
  node.RunUntil([&] { return node.told.size() == 2; });
  REQUIRE(node.told[0].jobs_size() == 2);
  CHECK(node.told[0].jobs(0).checkpoints().newest() == 4);
  CHECK(node.told[0].jobs(1).pid() == 2);
  // It may be warned again.
  node.ending.Begin(node.Told());
  CHECK(node.told.size() == 2);
}

TEST_CASE("guests go home unless their home is ending too") {
  EndingNode node;
  node.AddGuest(7, "login");
  node.AddGuest(8, "n2");
  node.ending.Begin(node.Told());
  node.RunUntil([&] { return node.times_asked == 2; });
  CHECK(node.told.empty());
  CHECK(node.not_asked == std::vector<std::string>{"n1", "n2"});
  node.processes.mutable_processes()->DeleteSubrange(0, 1);
  node.RunUntil([&] { return !node.told.empty(); });
  CHECK(node.told[0].jobs_size() == 0);
}

TEST_CASE("a guest that does not go is named") {
  EndingNode node(300ms);
  node.AddGuest(7, "login");
  node.ending.Begin(node.Told());
  node.RunUntil([&] { return !node.told.empty(); });
  REQUIRE(node.told[0].jobs_size() == 1);
  CHECK(node.told[0].jobs(0).home() == "login");
  CHECK(node.told[0].jobs(0).where() == "n1");
}

}  // namespace
}  // namespace ssi
