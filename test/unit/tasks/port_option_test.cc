#include "tasks/ports/port_option.h"

#include <catch2/catch.hpp>

namespace ssi::tasks {
namespace {

std::string Parsed(const std::string& text) {
  const auto port = ParsePortOption(text);
  return port ? fmt::format("{} {} {}", port->address, port->home_port,
                            port->task_port)
              : "invalid";
}

TEST_CASE("the option for a port takes an address and two ports") {
  CHECK(Parsed("8888") == " 8888 8888");
  CHECK(Parsed("0:8888") == " 0 8888");
  CHECK(Parsed("localhost:9000:80") == " 9000 80");
  CHECK(Parsed("[::]:9000:80") == "[::] 9000 80");
  for (const char* bad : {"", "0", ":80", "80:", "-1", "65536", "host:80"}) {
    CAPTURE(bad);
    CHECK(Parsed(bad) == "invalid");
  }
}

}  // namespace
}  // namespace ssi::tasks
