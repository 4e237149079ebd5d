// The daemon's sockets outlive the directories that they are in.
#include "node/control/control_sockets.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"
#include "support/child.h"

namespace ssi {
namespace {

struct Place {
  Place() { ::setenv("SSI_RUNTIME_DIR", dir.c_str(), 1); }
  ~Place() { ::unsetenv("SSI_RUNTIME_DIR"); }
  Place(const Place&) = delete;
  Place& operator=(const Place&) = delete;
  Place(Place&&) = delete;
  Place& operator=(Place&&) = delete;

  test::TemporaryDirectory directory;
  std::string dir = directory.path() + "/run";
  std::string path = dir + "/control";
};

TEST_CASE("a removed control socket is recreated with its directory") {
  Place place;
  Loop loop;
  int connections = 0;
  {
    auto sockets = ControlSockets::Listen(
        loop, place.path, [&connections](UniqueFd) { ++connections; });
    REQUIRE(sockets);
    std::filesystem::remove_all(place.dir);
    while (::access(place.path.c_str(), F_OK) != 0) {
      loop.run_one();
    }
    REQUIRE(ConnectUnix(place.path));
    while (connections == 0) {
      loop.run_one();
    }
  }
  CHECK(::access(place.path.c_str(), F_OK) != 0);
}

TEST_CASE("a socket that another daemon has made is left to it") {
  Place place;
  Loop loop;
  auto first = ControlSockets::Listen(loop, place.path, [](UniqueFd) {});
  REQUIRE(first);
  CHECK_FALSE(ControlSockets::Listen(loop, place.path, [](UniqueFd) {}));
  ::unlink(place.path.c_str());
  auto second = ControlSockets::Listen(loop, place.path, [](UniqueFd) {});
  REQUIRE(second);
  first->reset();
  CHECK(ConnectUnix(place.path));
}

TEST_CASE("no socket is created in a directory that others can enter") {
  Place place;
  REQUIRE(::mkdir(place.dir.c_str(), 0777) == 0);
  REQUIRE(::chmod(place.dir.c_str(), 0777) == 0);
  Loop loop;
  CHECK_FALSE(ControlSockets::Listen(loop, place.path, [](UniqueFd) {}));
}

}  // namespace
}  // namespace ssi
