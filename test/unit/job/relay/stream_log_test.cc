#include "job/relay/stream_log.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("a stream's log starts with the data unread at the last checkpoint") {
  StreamLog log(100);
  CHECK(log.Text() == "");
  log.Add("one ");
  log.Add("two ");
  CHECK(log.Text() == "one two ");

  log.OnSettled("two ");
  log.Add("three ");
  CHECK(log.Text() == "one two three ");  // it may still fail
  log.OnSaved();
  CHECK(log.Text() == "two three ");

  // One that has failed, and the next one.
  log.OnSettled("three ");
  log.Add("four ");
  log.OnSettled("");
  log.Add("five ");
  log.OnSaved();
  CHECK(log.Text() == "five ");
}

TEST_CASE("a stream's log that got too long is good again after a checkpoint") {
  StreamLog log(8);
  log.Add("12345678");
  CHECK(log.Text() == "12345678");
  log.Add("9");
  CHECK(log.Text() == std::nullopt);
  log.Add("a");
  CHECK(log.Text() == std::nullopt);
  log.OnSettled("a");
  log.Add("b");
  log.OnSaved();
  CHECK(log.Text() == "ab");
}

}  // namespace
}  // namespace ssi
