#include "node/control/task_router.h"

#include <unistd.h>

#include <cerrno>
#include <cstdlib>

#include <catch2/catch.hpp>

#include "job/job_link.h"
#include "proto/task_numbers.h"
#include "support/child.h"

namespace ssi {
namespace {

TEST_CASE("blocks of task numbers are reused only after a wrap-around") {
  TaskNumberBlocks blocks(0);
  CHECK(blocks.Assign("a", 0) == 5'000'000);
  CHECK(blocks.Assign("b", 5'100'000) == 5'100'000);
  CHECK(blocks.Assign("b", 5'100'000) == 5'100'000);
  CHECK(blocks.Assign("c", 5'100'000) == 5'200'000);
  CHECK(blocks.JobOf(5'199'999) == "b");
  blocks.Release("b");
  CHECK(blocks.JobOf(5'199'999) == "");
  for (int i = 3; i < 20'000; ++i) {
    REQUIRE(blocks.Assign("d", 5'100'001) > 5'200'000);
  }
  CHECK(blocks.Assign("d", 0) == 5'100'000);
}

// The node "a" with one registered batch, which is this process.
class RoutingNode {
 public:
  RoutingNode() {
    ::setenv("SSI_RUNTIME_DIR", directory_.path().c_str(), 1);
    ControlServer::Hooks hooks;
    hooks.on_register = [](const auto&) {
      return wire::Registered();
    };
    hooks.on_job_ended = [](const auto&) {
    };
    server = ControlServer::Listen(loop_, directory_.path() + "/control", hooks)
                 .value();
    router_.emplace(loop_, *server, "a",
                    TaskRouter::Hooks{[this](pid_t) { return hosted; },
                                      [this](wire::ProcessesResponse& list) {
                                        if (hosted) {
                                          *list.add_processes() = *hosted;
                                        }
                                      },
                                      [this](const wire::Request& request,
                                             const auto& respond) {
                                        relayed = request;
                                        respond(wire::Response());
                                      }});
    batch = JobLink::Await(loop_, BatchHooks());
    while (task.pid() == 0) {
      loop_.run_one();
    }
    ::unsetenv("SSI_RUNTIME_DIR");
  }

  // Returns nullopt if the router leaves the request to others.
  std::optional<wire::Response> Ask(
      const wire::Request& request,
      const std::function<void()>& meanwhile = [] {}) {
    std::optional<wire::Response> answer;
    auto respond = [&answer](wire::Response response) {
      answer = std::move(response);
    };
    if (request.has_processes()) {
      router_->AddTasks({}, respond);
    } else if (!router_->Take(request, respond)) {
      return std::nullopt;
    }
    meanwhile();
    while (!answer) {
      loop_.run_one();
    }
    return answer;
  }

 private:
  JobLink::Hooks BatchHooks() {
    JobLink::Hooks hooks;
    hooks.describe = [] {
      wire::RegisterJob job;
      job.set_job("batch");
      job.set_direct(true);
      job.set_front(::getpid());
      job.set_supervisor(::getpid());
      return job;
    };
    hooks.on_registered = [this](const wire::Registered& registered) {
      task.set_pid(registered.first_task() + 7);
      task.set_home("a");
      task.mutable_direct();
    };
    hooks.on_request = [this](const wire::Request& request) {
      wire::Response response;
      response.set_id(request.id());
      *response.mutable_processes()->add_processes() = task;
      if (!hangs) {
        batch->Respond(response);
      }
    };
    return hooks;
  }

  test::TemporaryDirectory directory_;
  Loop loop_;
  std::optional<TaskRouter> router_;

 public:
  std::unique_ptr<ControlServer> server;
  std::unique_ptr<JobLink> batch;
  wire::ProcessStatus task;
  bool hangs = false;
  std::optional<wire::ProcessStatus> hosted;
  wire::Request relayed;
};

TEST_CASE("a batch answers for its tasks, and is hidden from the balancer") {
  RoutingNode node;
  CHECK(node.server->jobs().empty());
  CHECK(node.server->supervisors().empty());
  wire::Request request;
  request.mutable_where()->set_pid(::getpid());
  CHECK(node.Ask(request).value().has_processes());
  request.mutable_signal()->set_pid(::getpid());
  CHECK_FALSE(node.Ask(request));
  request.mutable_signal()->set_pid(node.task.pid() +
                                    proto::kTaskNumbersPerBatch);
  CHECK(node.Ask(request).value().code() == ESRCH);
  request.mutable_signal()->set_pid(node.task.pid());
  CHECK(node.Ask(request).value().has_processes());
  node.batch.reset();
  CHECK(node.Ask(request).value().code() == ESRCH);
  CHECK(node.server->direct_batches().jobs().empty());
}

TEST_CASE("a task is listed once, even if its batch hangs") {
  RoutingNode node;
  node.hangs = GENERATE(false, true);
  node.hosted = node.task;
  node.hosted->set_guest(true);
  wire::Request request;
  request.mutable_processes();
  const auto list = node.Ask(request).value().processes();
  REQUIRE(list.processes_size() == 1);
  CHECK(list.processes(0).guest() == node.hangs);
  CHECK(list.unheard().empty() != node.hangs);
}

TEST_CASE("a worker relays a request once it knows the task's number") {
  RoutingNode node;
  wire::Request request;
  request.mutable_where()->set_pid(::getppid());
  CHECK_FALSE(node.Ask(request));
  node.hosted.emplace().set_home("b");
  CHECK(node.Ask(request).value().has_processes());
  request.mutable_move()->set_pid(::getppid());
  CHECK(node.Ask(request, [&node] { node.hosted->set_pid(900'000'001); }));
  CHECK(node.relayed.at() == "b");
  CHECK(node.relayed.move().pid() == 900'000'001);
  CHECK(node.relayed.move().next_program_of() == 0);
}

}  // namespace
}  // namespace ssi
