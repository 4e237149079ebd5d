#include "remote/home_contact.h"

#include <catch2/catch.hpp>

namespace ssi {
namespace {

using namespace std::chrono_literals;

TEST_CASE("after a suspension only a fresh echo lets guests run") {
  HomeContact contact(1s);
  CHECK_FALSE(contact.OnSuspension(false, 2s));
  CHECK(contact.SilentSince() == 1s);
  contact.OnSuspension(true, 3s);
  CHECK(contact.SilentSince() > 1000h);
  const auto stale = contact.OnSuspension(false, 100s);
  contact.OnSuspension(true, 101s);
  contact.OnEcho(stale.value());
  CHECK_FALSE(contact.MayRun());

  const auto fresh = contact.OnSuspension(false, 200s);
  CHECK_FALSE(contact.OnSuspension(false, 201s));
  contact.OnData(202s);
  contact.OnEcho(stale.value());
  CHECK_FALSE(contact.MayRun());
  CHECK(contact.SilentSince() == 200s);

  contact.OnEcho(fresh.value());
  contact.OnData(203s);
  CHECK(contact.MayRun());
  CHECK(contact.SilentSince() == 203s);
}

}  // namespace
}  // namespace ssi
