#include "node/hosting/replica_sender.h"

#include <filesystem>
#include <fstream>
#include <map>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi {
namespace {

TEST_CASE("after a node fails in mid-file, the next one gets whole files") {
  const test::TemporaryDirectory directory;
  const std::string store = directory.path() + "/saved";
  std::filesystem::copy(
      std::string(SSI_SOURCE_DIR) + "/test/unit/checkpoint/format-1", store,
      std::filesystem::copy_options::recursive);
  std::ofstream(store + "/1/large") << std::string(3 << 20, 'x');

  std::map<std::string, std::string> received;
  ReplicaSender::Hooks hooks;
  hooks.nodes = [](const std::string& /*job*/) {
    return std::vector<std::string>{"failing", "healthy"};
  };
  hooks.ask = [&](const std::string& node, const wire::Request& request,
                  const auto& done) {
    const auto& part = request.replica().part();
    wire::Response response;
    if (node == "failing" && part.path() == "large") {
      response.set_error("no space left");
    } else if (node == "healthy" && request.replica().has_part()) {
      received[part.path()] += part.data();
    }
    done(response);
  };
  wire::CopyRequest request;
  request.set_directory(store);
  request.set_number(1);
  request.set_nodes(1);
  ReplicaSender("home", hooks).Copy(request, [](const auto& /*response*/) {});

  REQUIRE(received.size() == 4);
  const std::string checkpoint = store + "/1/";
  for (const auto& [path, contents] : received) {
    INFO(path);
    CHECK((contents == test::ReadAllOf(checkpoint + path)));
  }
}

}  // namespace
}  // namespace ssi
