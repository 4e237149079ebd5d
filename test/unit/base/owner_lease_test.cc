#include "process/owner_lease.h"

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "base/this_machine.h"
#include "support/child.h"

namespace ssi {
namespace {

struct LeasePlace {
  test::TemporaryDirectory directory;
  std::string path = directory.path() + "/lease";

  void SetOwner(const std::string& name) const {
    std::filesystem::remove_all(path);
    std::filesystem::create_directory(path);
    std::ofstream(path + "/" + name).close();
  }
  [[nodiscard]] std::string Owner() const {
    return std::filesystem::directory_iterator(path)->path().filename();
  }
};

TEST_CASE("a lease on this host is kept by a living process, and by no other") {
  const LeasePlace place;
  auto lease = OwnerLease::Acquire(place.path, {});
  REQUIRE(lease);
  CHECK(!OwnerLease::Acquire(place.path, {}));
  std::string owner = place.Owner();
  lease->reset();
  CHECK(std::filesystem::is_empty(place.directory.path()));
  // The same pid with another start time.
  place.SetOwner(owner.insert(owner.rfind(','), "1"));
  CHECK(OwnerLease::Acquire(place.path, {}));
}

TEST_CASE("a lease of another host is broken unless it is renewed") {
  const LeasePlace place;
  const bool is_renewed = GENERATE(false, true);
  place.SetOwner("login2,7,1,0");
  CHECK(!OwnerLease::Acquire(place.path, {}));
  const auto meanwhile = [&](const std::string& owner) {
    CHECK(owner == "process 7 on login2");
    place.SetOwner(is_renewed ? "login2,7,1,1" : "login2,7,1,0");
    return true;
  };
  const auto lease = OwnerLease::Acquire(
      place.path, {meanwhile, std::chrono::milliseconds(1)});
  CHECK(lease.has_value() == !is_renewed);
  CHECK(place.Owner().starts_with("login2,7") == is_renewed);
}

TEST_CASE("an owner in another pid namespace is judged by its renewals") {
  const LeasePlace place;
  const auto name = [](int count) {
    return fmt::format("{},7,1,ns1,{}", HostName(), count);
  };
  place.SetOwner(name(0));
  const auto renew = [&](const std::string& /*owner*/) {
    place.SetOwner(name(1));
    return true;
  };
  CHECK(
      !OwnerLease::Acquire(place.path, {renew, std::chrono::milliseconds(1)}));
  CHECK(place.Owner() == name(1));
}

TEST_CASE(
    "an expired lease can be renewed, but a broken one is lost for good") {
  const LeasePlace place;
  auto lease = OwnerLease::Acquire(place.path, {.time = Nanos(0)});
  REQUIRE(lease);
  CHECK((*lease)->Confirm());
  place.SetOwner("login2,7,1,0");
  const Status lost = (*lease)->Confirm();
  REQUIRE(!lost);
  CHECK(lost.error().message == "process 7 on login2 has taken over");
  std::filesystem::remove_all(place.path);
  CHECK(!(*lease)->Confirm());
  place.SetOwner("login3,7,1,0");
  lease->reset();
  CHECK(place.Owner() == "login3,7,1,0");
}

}  // namespace
}  // namespace ssi
