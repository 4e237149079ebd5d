// The thread that sleeps on alarm words, with more of them than the kernel lets
// one wait for at once.
#include "deputy/calls/waiter.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("of 500 watched words, only the changed one raises its alarm",
          "[deputy]") {
  std::vector<Waiter::Word> words(500);
  std::vector<Waiter::OnAlarm> callbacks(words.size());
  std::vector<std::size_t> alarms;
  Loop loop;
  auto waiter = Waiter::Make(loop);
  REQUIRE(waiter);
  for (std::size_t i = 0; i < words.size(); ++i) {
    callbacks[i] = [&, i] {
      alarms.push_back(i);
      loop.stop();
    };
    (*waiter)->Watch(words[i], 0, callbacks[i]);
  }
  (*waiter)->Forget(words[0], callbacks[0]);
  words[0] = 1;
  for (std::size_t i = 1; i < words.size(); ++i) {
    words[i] = 1;
    ::syscall(SYS_futex, &words[i], FUTEX_WAKE, 2, nullptr, nullptr, 0);
    loop.restart();
    loop.run_for(5s);
    REQUIRE(std::exchange(alarms, {}) == std::vector{i});
  }
}

}  // namespace
}  // namespace ssi
