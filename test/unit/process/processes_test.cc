#include "process/procfs/processes.h"

#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <future>
#include <thread>

#include <catch2/catch.hpp>

#include "base/unix_socket.h"
#include "process/procfs/threads.h"

namespace ssi {
namespace {

TEST_CASE("a child that a second thread has made is found", "[deputy]") {
  auto pair = MakeSocketPair(SOCK_STREAM);
  REQUIRE(pair);
  std::promise<pid_t> made;
  std::thread second([&] {
    pid_t child = ::fork();
    if (child == 0) {
      // Until the test closes its end, or is gone.
      pair->first.Reset();
      char none = 0;
      ::_exit(::read(pair->second.get(), &none, 1) == 0 ? 0 : 1);
    }
    made.set_value(child);
    // Another thread gets the children of one that ends.
    ::waitpid(child, nullptr, 0);
  });
  pid_t child = made.get_future().get();
  auto children = ChildrenOf(::getpid());
  pair->first.Reset();
  second.join();
  CHECK(std::ranges::count(children, child) == 1);
}

}  // namespace
}  // namespace ssi
