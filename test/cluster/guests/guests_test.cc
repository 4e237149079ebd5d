// The guests of test/guests, group by group, in all modes.
#include <unistd.h>

#include <algorithm>

#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"
#include "cluster/guests/all_modes.h"
#include "cluster/guests/plain_node.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

bool MayRun(const GuestRun& guest) {
  return !guest.Is("root") || ::geteuid() == 0;
}

const std::set<std::string> kGroups = {
    "files",   "descriptors", "memory",  "process",  "time",
    "signals", "registers",   "ends",    "comehome", "forks",
    "hostile", "threads",     "sockets", "ipc"};

void CheckGroup(std::vector<GuestRun> guests, GuestFiles files) {
  std::erase_if(guests, [](const auto& guest) { return !MayRun(guest); });
  if (files == GuestFiles::kShared) {
    // Who watches hears of other processes (docs/reference/semantics.md).
    std::erase_if(guests,
                  [](const auto& guest) { return guest.name == "watching"; });
  }
  CheckGuests(guests, {.seconds = 3.5, .hop_every = 300ms, .files = files});
}

void CheckGroup(const std::string& group,
                GuestFiles files = GuestFiles::kAtHome) {
  CheckGroup(GuestsOf(group), files);
}

void CheckSample() {
  CheckGuests(GuestsThatAre("sample"),
              {.seconds = 12, .hop_every = 150ms, .enough_hops = 5});
}

TEST_CASE("a sample of the guests", "[sample]") {
  CheckSample();
}

// Some guests check more when they are privileged.
TEST_CASE("a sample of the guests as root", "[sample]") {
  if (::geteuid() != 0) {
    SkipTest("needs root");
  }
  CheckSample();
}

TEST_CASE("guests: files") {
  CheckGroup("files");
}
TEST_CASE("guests: descriptors") {
  CheckGroup("descriptors");
}
TEST_CASE("guests: memory") {
  CheckGroup("memory");
}
TEST_CASE("guests: sockets") {
  CheckGroup("sockets");
}
TEST_CASE("guests: process") {
  CheckGroup("process");
}
TEST_CASE("guests: time") {
  CheckGroup("time");
}
TEST_CASE("guests: signals") {
  CheckGroup("signals");
}
TEST_CASE("guests: registers") {
  CheckGroup("registers");
}
TEST_CASE("guests: ends") {
  CheckGroup("ends");
}
TEST_CASE("guests: coming home") {
  CheckGroup("comehome");
}
TEST_CASE("guests: threads") {
  CheckGroup("threads");
}
TEST_CASE("guests: forks") {
  CheckGroup("forks");
}
TEST_CASE("guests: ipc") {
  CheckGroup("ipc");
}
TEST_CASE("guests: hostile") {
  CheckGroup("hostile");
}

// In a directory that all nodes see.
TEST_CASE("guests on shared files") {
  for (const char* group :
       {"files", "descriptors", "process", "ends", "forks"}) {
    DYNAMIC_SECTION(group) {
      CheckGroup(group, GuestFiles::kShared);
    }
  }
}

// As on a cluster where Lustre is mounted, and the job works elsewhere.
TEST_CASE("guests on files at home while a directory is shared") {
  for (const char* group : {"files", "descriptors", "forks"}) {
    DYNAMIC_SECTION(group) {
      CheckGroup(group, GuestFiles::kBesideShared);
    }
  }
}

// n2 is such a node, and knows rseq areas of 32 bytes only; n3 is as ever.
TEST_CASE("a sample of the guests without namespaces", "[sample]") {
  SkipTestWithoutLandlock();
  const Environment probe("SSI_LOCAL_PROBE",
                          "n2:-user_namespace,-rseq_lengths");
  CheckGuests(GuestsThatAre("plain"),
              {.seconds = 12, .hop_every = 150ms, .enough_hops = 5});
}

void CheckWithoutNamespaces(std::size_t third) {
  SkipTestWithoutLandlock();
  const Environment probe("SSI_LOCAL_PROBE", "n2:-user_namespace");
  std::vector<GuestRun> guests;
  std::size_t number = 0;
  for (GuestRun guest : ReadGuestList()) {
    if (guest.Is("visits")) {
      guest.how.insert("comes");
      guest.comes_home.insert(kPlainVisits.begin(), kPlainVisits.end());
    }
    if (number++ % 3 == third) {
      guests.push_back(guest);
    }
  }
  CheckGroup(guests, GuestFiles::kAtHome);
}

TEST_CASE("guests without namespaces: first third") {
  CheckWithoutNamespaces(0);
}
TEST_CASE("guests without namespaces: second third") {
  CheckWithoutNamespaces(1);
}
TEST_CASE("guests without namespaces: last third") {
  CheckWithoutNamespaces(2);
}

TEST_CASE("every guest of the list is in a group that is run", "[sample]") {
  for (const auto& guest : ReadGuestList()) {
    INFO(guest.name);
    CHECK(kGroups.contains(guest.group));
  }
}

}  // namespace
}  // namespace ssi::test
