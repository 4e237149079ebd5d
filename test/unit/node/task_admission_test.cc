#include "node/hosting/task_admission.h"

#include <catch2/catch.hpp>

#include "support/fake_clock.h"

namespace ssi {
namespace {

using Asked = wire::TaskHostRequest;

// A node of two CPUs that logs what it does.
struct Worker {
  Worker() { Pass({}); }

  std::string Ask(Asked::Mode mode, const std::string& host, unsigned cpus = 1,
                  std::uint64_t memory = 0) {
    Asked request;
    request.set_mode(mode);
    request.set_host(host);
    request.set_home(host);
    request.set_cpus(cpus);
    request.set_memory(memory);
    request.set_wanted(9);
    admission.OnRequest(request, [this, host](const wire::Response& response) {
      log += fmt::format(
          "{} {};", host,
          wire::TaskHostResponse::Verdict_Name(response.task_host().verdict()));
    });
    return std::exchange(log, "");
  }
  std::string Pass(Nanos time) {
    clock.now += time;
    admission.SetLimits(limits);
    return std::exchange(log, "");
  }
  TaskAdmission::Hooks MakeHooks() {
    TaskAdmission::Hooks hooks;
    hooks.start = [this](const Asked& request) -> Result<wire::SessionOpened> {
      if (request.host() == "broken") {
        return Fail(ErrorCode::kSystem, "fork");
      }
      log += "start;";
      wire::SessionOpened opened;
      opened.set_session(request.host());
      return opened;
    };
    hooks.grant = [this](const std::string& host,
                         const wire::SlotGrant& grant) {
      log += fmt::format("{} +{}/{};", host, grant.more_size(), grant.quota());
    };
    hooks.end = [this](const std::string& host) {
      log += host + " ends;";
    };
    return hooks;
  }

  std::string log;
  test::FakeClock clock;
  TaskLimits limits{"", "", {2, 100, 1}, {2, 100, 9}};
  TaskAdmission admission{clock, {0, 1}, 0, MakeHooks()};
};

TEST_CASE("a task host starts once, and only with a slot") {
  Worker node;
  CHECK(node.Ask(Asked::FIND, "a") == "a NONE;");
  CHECK(node.Ask(Asked::WAIT, "a", 3) == "a REFUSED;");
  CHECK(node.Ask(Asked::WAIT, "a", 1, 101) == "a REFUSED;");
  CHECK(node.Ask(Asked::TRY, "broken") == "broken CLOSED;");
  node.Pass({});
  CHECK(node.Ask(Asked::TRY, "a") == "start;a +2/2;a OPENED;");
  CHECK(node.Ask(Asked::TRY, "a") == "a OPENED;");
  CHECK(node.Ask(Asked::TRY, "b") == "b BUSY;");
  node.limits.refused = "no";
  node.Pass({});
  CHECK(node.Ask(Asked::TRY, "b") == "b REFUSED;");
}

TEST_CASE("a repeated request keeps its place, and an abandoned one loses it") {
  Worker node;
  node.Ask(Asked::TRY, "a", 2);
  CHECK(node.Ask(Asked::WAIT, "b", 2) == "");
  CHECK(node.Ask(Asked::WAIT, "c", 2) == "");
  CHECK(node.Pass(TaskAdmission::kWaitLimit) == "b BUSY;c BUSY;");
  node.admission.OnExited("a");
  CHECK(node.Ask(Asked::WAIT, "c", 2) == "");
  SECTION("repeated") {
    CHECK(node.Ask(Asked::WAIT, "b", 2) == "start;b +1/1;b OPENED;");
  }
  SECTION("abandoned") {
    CHECK(node.Pass(TaskAdmission::kRepeatLimit) == "start;c +1/1;c OPENED;");
  }
}

TEST_CASE("only a task host that was never connected is ended") {
  Worker node;
  node.Ask(Asked::TRY, "a");
  CHECK(node.Ask(Asked::CANCEL, "a") == "a ends;a NONE;");
  node.Ask(Asked::TRY, "b");
  CHECK(node.Pass(TaskAdmission::kConnectLimit) == "b ends;");
  node.Ask(Asked::TRY, "c");
  node.admission.OnConnected("c");
  CHECK(node.Ask(Asked::CANCEL, "c") == "c NONE;");
  CHECK(node.Pass(std::chrono::hours(1)) == "");
  CHECK(node.admission.Reserved().cpus == 2);
}

TEST_CASE("a node can be closed to some homes only") {
  Worker node;
  node.Ask(Asked::TRY, "a");
  node.limits.closed_to = [](const std::string& home) {
    return home == "c" ? "" : "it ends";
  };
  CHECK(node.Pass({}) == "a +0/0;");
  CHECK(node.Ask(Asked::TRY, "b") == "b CLOSED;");
  CHECK(node.Ask(Asked::TRY, "c") == "c BUSY;");
  node.limits.closed_to = nullptr;
  CHECK(node.Pass({}) == "a +0/2;");
}

TEST_CASE("a closed node takes its slots back until it opens") {
  Worker node;
  node.Ask(Asked::TRY, "a", 2);
  node.admission.OnConnected("a");
  node.Ask(Asked::WAIT, "b");
  node.limits.closed = "blocked";
  CHECK(node.Pass({}) == "b CLOSED;a +0/0;");
  CHECK(node.Ask(Asked::WAIT, "b") == "b CLOSED;");
  CHECK(node.Ask(Asked::FIND, "a") == "a OPENED;");
  CHECK(node.admission.MayRunTasks("a"));
  wire::SlotUse use;
  use.set_wanted(9);
  use.add_returned()->add_cpus(0);
  node.admission.OnUse("a", use);
  CHECK_FALSE(node.admission.MayRunTasks("a"));
  node.limits.closed = "";
  CHECK(node.Pass({}) == "a +1/1;");
}

}  // namespace
}  // namespace ssi
