#include "job/job_link.h"

#include <stdlib.h>

#include <filesystem>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"
#include "proto/listen.h"
#include "proto/message.h"
#include "support/child.h"

namespace ssi {
namespace {

// A minimal fake daemon.
class Daemon {
 public:
  Daemon(Loop& loop, const std::string& path) : loop_(loop) {
    auto listening = ListenUnix(path);
    REQUIRE(listening);
    listener_ = proto::Listener::Of(
        loop, *std::move(listening),
        [this](UniqueFd socket) { OnConnection(std::move(socket)); });
  }
  [[nodiscard]] const wire::RegisterJob& job() const { return job_; }

 private:
  void OnConnection(UniqueFd socket) {
    socket_ = std::make_unique<MessageSocket>(
        loop_, std::move(socket),
        [this](std::span<const std::byte> data, const std::vector<UniqueFd>&) {
          wire::JobMessage message;
          REQUIRE(proto::DecodeMessage(data, message));
          if (message.has_register_job()) {
            job_ = message.register_job();
            wire::JobMessage answer;
            answer.mutable_registered()->set_node("n1");
            (void)socket_->Send(*proto::EncodeMessage(answer));
          }
        },
        [] {});
  }

  Loop& loop_;
  wire::RegisterJob job_;
  std::unique_ptr<proto::Listener> listener_;
  std::unique_ptr<MessageSocket> socket_;
};

TEST_CASE("a job finds each new daemon, also in a recreated directory") {
  test::TemporaryDirectory directory;
  std::string run = directory.path() + "/run";
  ::setenv("SSI_CONTROL", (run + "/control").c_str(), 1);
  Loop loop;
  int found = 0;
  int closed = 0;
  JobLink::Hooks hooks;
  hooks.on_closed = [&] {
    ++closed;
  };
  hooks.describe = [] {
    wire::RegisterJob job;
    job.set_job("the job");
    return job;
  };
  hooks.on_registered = [&](const wire::Registered& registered) {
    CHECK(registered.node() == "n1");
    ++found;
  };
  auto link = JobLink::Await(loop, hooks);
  auto refused = [&link] {
    bool gone = false;
    link->Ask({}, [&gone](const Result<wire::Response>& response) {
      gone = !response && response.error().code == ErrorCode::kGone;
    });
    return gone;
  };
  for (int time = 1; time <= 2; ++time) {
    CHECK(refused());
    std::filesystem::create_directory(run);
    {
      Daemon daemon(loop, run + "/control");
      while (found < time) {
        loop.run_one();
      }
      CHECK(daemon.job().job() == "the job");
    }
    while (closed < time) {
      loop.run_one();
    }
    std::filesystem::remove_all(run);
  }
  ::unsetenv("SSI_CONTROL");
}

}  // namespace
}  // namespace ssi
