#include "node/hosting/replica_store.h"

#include <filesystem>
#include <fstream>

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

TEST_CASE("a replica is refused if an earlier job's would displace it") {
  const test::TemporaryDirectory directory;
  std::filesystem::create_directories(directory.path() + "/job/9");
  std::ofstream(directory.path() + "/job/9/manifest") << "ssi-checkpoint 3";
  Loop loop;
  ReplicaStore store(loop, directory.path());
  auto begin = [&store](unsigned number) {
    wire::ReplicaRequest request;
    request.set_job("job");
    request.set_number(number);
    request.mutable_begin();
    std::string error = "no answer";
    store.OnRequest(request, [&error](const wire::Response& response) {
      error = response.error();
    });
    return error;
  };
  CHECK_THAT(begin(1), Catch::Contains("checkpoint 9 of another run"));
  CHECK(begin(10) == "");
}

}  // namespace
}  // namespace ssi
