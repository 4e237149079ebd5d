#include "node/hosting/replica_store.h"

#include <filesystem>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi {
namespace {

TEST_CASE("a copy of a checkpoint that is not whole does not count") {
  test::TemporaryDirectory directory;
  Loop loop;
  ReplicaStore store(loop, directory.path() + "/replicas");
  std::string error;
  auto ask = [&](const wire::ReplicaRequest& request) {
    bool answered = false;
    store.OnRequest(request, [&](const wire::Response& response) {
      error = response.error();
      answered = true;
    });
    while (!answered) {
      loop.run_one();
    }
    return error;
  };
  wire::ReplicaRequest request;
  request.set_job("job-1");
  request.set_number(4);
  request.mutable_begin();
  CHECK(ask(request) == "");
  request.mutable_part()->set_path("manifest");
  request.mutable_part()->set_data("ssi-checkpoint 1");
  CHECK(ask(request) == "");
  request.mutable_end()->set_keep(2);
  CHECK(ask(request) != "");
  CHECK_FALSE(std::filesystem::exists(directory.path() + "/replicas/job-1/4"));
  wire::JobsResponse jobs;
  store.List(jobs);
  CHECK(jobs.jobs_size() == 0);

  request.mutable_forget();
  CHECK(ask(request) == "");
  CHECK_FALSE(std::filesystem::exists(directory.path() + "/replicas/job-1"));
  request.set_job("../job-1");
  CHECK(ask(request) != "");
  request.set_job(".hidden");
  CHECK(ask(request) != "");
}

}  // namespace
}  // namespace ssi
