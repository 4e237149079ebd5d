#include "checkpoint/obstacles.h"

#include <sys/sysmacros.h>

#include <catch2/catch.hpp>

#include "checkpoint/criu/criu_messages.h"
#include "checkpoint/machine.h"
#include "checkpoint/processes/sessions.h"

namespace ssi::checkpoint {
namespace {

using Catch::Contains;

constexpr pid_t kUs = 2;

ProcessFacts Process(const std::string& program) {
  ProcessFacts facts;
  facts.pid = HostPid{17};
  facts.program = program;
  facts.user_namespace = "user:[1]";
  return facts;
}

ProcessFacts WithFile(const std::string& name, mode_t mode,
                      std::uint64_t inode = 5, dev_t device = 0) {
  ProcessFacts facts = Process("psql");
  OpenFile file;
  file.name = name;
  file.mode = mode;
  file.inode = inode;
  file.device = device;
  facts.files.push_back(file);
  return facts;
}

ProcessFacts WithArea(const std::string& name, Vma::Kind kind,
                      std::uint32_t flags = 0) {
  ProcessFacts facts = Process("calc");
  Vma area;
  area.name = name;
  area.kind = kind;
  area.flags = flags;
  facts.areas.push_back(area);
  return facts;
}

std::string Only(const std::vector<std::string>& found) {
  REQUIRE(found.size() == 1);
  return found[0];
}

TEST_CASE("an ordinary program has no obstacle") {
  ProcessFacts facts = WithFile("/dev/null", S_IFCHR, 5, ::makedev(1, 3));
  facts.tracer = kUs;
  OpenFile file;
  file.name = "pipe:[7]";
  file.mode = S_IFIFO;
  facts.files.push_back(file);
  facts.areas = WithArea("[vvar]", Vma::Kind::kVvar, kVmaDevice).areas;
  CHECK(ObstaclesIn({facts}, {}, kUs).empty());
}

TEST_CASE("an obstacle is reported with its process") {
  auto told = [](const ProcessFacts& facts) {
    return Only(ObstaclesIn({facts}, {}, kUs));
  };
  CHECK(told(WithFile("anon_inode:[io_uring]", 0600)) ==
        "process 17 (psql) uses io_uring, which criu cannot save; if it can do "
        "without, start it with --no-io-uring");
  CHECK_THAT(told(WithFile("/dev/nvidia0", S_IFCHR, 5, ::makedev(195, 0))),
             Contains("the device /dev/nvidia0"));
  CHECK_THAT(told(WithArea("/dev/nvidia0", Vma::Kind::kShared, kVmaDevice)),
             Contains("device memory"));
  ProcessFacts facts = Process("chrome");
  facts.filters_calls = true;
  CHECK_THAT(told(facts), Contains("(chrome) has a seccomp filter"));
  facts = Process("a.out");
  facts.tracer = 99;
  CHECK_THAT(told(facts), Contains("is traced by process 99"));
}

TEST_CASE("a connection to outside the job is an obstacle") {
  Connections connections;
  ParseTcp(
      "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when "
      "retrnsmt   uid  timeout inode\n"
      "   0: 0100007F:0035 00000000:0000 0A 00000000:00000000 00:00000000 "
      "00000000  1000        0 6 1 0000000000000000 100 0 0 10 0\n"
      "   1: 0200000A:C350 0500000A:1538 01 00000000:00000000 00:00000000 "
      "00000000  1000        0 5 1 0000000000000000 100 0 0 10 0\n",
      connections.tcp);
  CHECK(
      Only(ObstaclesIn({WithFile("socket:[5]", S_IFSOCK)}, connections, kUs)) ==
      "process 17 (psql) has a connection to 10.0.0.5:5432 in use, which "
      "cannot be "
      "preserved; if it connects again by itself, start it with --reconnect");
  CHECK(ObstaclesIn({WithFile("socket:[5]", S_IFSOCK)}, connections, kUs,
                    /*reconnects=*/true)
            .empty());
  CHECK(ObstaclesIn({WithFile("socket:[6]", S_IFSOCK, 6)}, connections, kUs)
            .empty());  // it listens
}

TEST_CASE("a Unix socket may be connected within the job") {
  Connections connections;
  connections.local = {{5, {.peer = 8}}, {8, {.peer = 5}}};
  ProcessFacts one = WithFile("socket:[5]", S_IFSOCK, 5);
  ProcessFacts other = WithFile("socket:[8]", S_IFSOCK, 8);
  CHECK(ObstaclesIn({one, other}, connections, kUs).empty());
  CHECK_THAT(Only(ObstaclesIn({one}, connections, kUs)),
             Contains("a process outside of the job"));
}

TEST_CASE("the peer of a Unix socket is classified") {
  const UnixTable table = {
      {1, {.peer = 0}},
      {2, {.peer = 0}},
      {3, {.peer = 13}},
      {4, {.peer = 14}},
      {5, {.type = SOCK_DGRAM, .peer = 15}},
      {12, {.name = "/run/server", .clients = {2}}},
      {13, {.peer = 3, .name = "/var/lib/sss/pipes/nss"}},
      {14, {.peer = 4, .name = "/var/lib/sss/pipes/pam"}},
      {15, {.type = SOCK_DGRAM, .name = "/dev/log"}},
  };
  CHECK(ClassifyUnixPeer(table, {1}, 1) == UnixPeer::kClosed);
  CHECK(ClassifyUnixPeer(table, {2, 12}, 2) == UnixPeer::kNotAccepted);
  CHECK(ClassifyUnixPeer(table, {2}, 2) == UnixPeer::kOutside);
  CHECK_THAT(DescribeOutsidePeer(table, 2), Contains("(/run/server)"));
  CHECK(ClassifyUnixPeer(table, {3}, 3) == UnixPeer::kNameService);
  CHECK(ClassifyUnixPeer(table, {4}, 4) == UnixPeer::kOutside);
  CHECK(ClassifyUnixPeer(table, {5}, 5) == UnixPeer::kNamedReceiver);
}

TEST_CASE("a session must be inherited from an ancestor") {
  auto find = [](std::map<pid_t, SessionMember> tree) {
    tree[10] = {kUs, 10};
    return FindUninheritedSession(tree, 10).value_or(0);
  };
  CHECK(find({{11, {10, 11}}, {12, {11, 11}}}) == 0);
  CHECK(find({{11, {10, 11}}, {12, {11, 10}}}) == 0);   // forked before setsid
  CHECK(find({{12, {kUs, 11}}, {13, {12, 11}}}) == 0);  // an orphan
  CHECK(find({{11, {10, 10}}, {13, {11, 12}}}) == 13);
  CHECK(find({{11, {10, 11}}, {13, {11, 12}}}) == 13);
}

TEST_CASE("criu's first real error is found and explained") {
  constexpr const char* kLog =
      "(00.001200) Warn  (criu/kerndat.c:1): UFFD is not supported\n"
      "(00.001300) Error (criu/net.c:1253): Unexpected error: -1(Operation not "
      "permitted)\n"
      "(00.004500)     17: Error (criu/files-reg.c:2175): File data.txt has "
      "bad "
      "size 31 (expect 26)\n"
      "(00.004600) Error (criu/cr-restore.c:2): Restoring FAILED.\n";
  CHECK(FirstError(kLog) == "File data.txt has bad size 31 (expect 26)");
  CHECK_THAT(ExplainCriuError(FirstError(kLog)),
             Contains("has changed size") && Contains("data.txt"));
  CHECK(ExplainCriuError("Something new") == "criu: Something new");
  CHECK(FirstError("all is well\n").empty());
}

TEST_CASE("a restart requires the same user and groups") {
  Manifest then;
  then.mutable_user()->set_uid(1000);
  then.mutable_user()->add_groups(44);
  then.mutable_user()->add_groups(100);
  Manifest now = then;
  CHECK(WhyNotHere(then, now).empty());
  now.mutable_user()->clear_groups();
  now.mutable_user()->add_groups(100);
  CHECK(WhyNotHere(then, now) ==
        std::vector<std::string>{
            "it was saved with the groups 44,100; this login has 100"});
  now = then;
  now.mutable_user()->set_uid(1001);
  CHECK(WhyNotHere(then, now).size() == 1);
}

}  // namespace
}  // namespace ssi::checkpoint
