#include "checkpoint/sockets/connections.h"

#include <catch2/catch.hpp>
#include <fmt/ranges.h>

namespace ssi::checkpoint {
namespace {

using Kind = TcpPeer::Kind;

// A line as /proc/net/tcp has it, from what matters in it.
std::string Line(const std::string& own, const std::string& peer,
                 const std::string& state, std::uint64_t inode) {
  return fmt::format(
      "   0: {} {} {} 00000000:00000000 00:00000000 00000000  1000        0 {} "
      "1 0000000000000000 100 0 0 10 0\n",
      own, peer, state, inode);
}

std::vector<TcpLine> Parsed(const std::vector<std::string>& lines) {
  std::vector<TcpLine> parsed;
  ParseTcp(fmt::format("  sl  local_address rem_address   st …\n{}",
                       fmt::join(lines, "")),
           parsed);
  REQUIRE(parsed.size() == lines.size());
  return parsed;
}

const std::string kServer = "0100007F:1F90";  // 127.0.0.1:8080
const std::string kClient = "0100007F:C350";  // 127.0.0.1:50000
const std::string kNone = "00000000:0000";
// How IPv6 calls the same two, and its own first one.
const std::string kLongServer = "0000000000000000FFFF00000100007F:1F90";
const std::string kLongClient = "0000000000000000FFFF00000100007F:C350";
const std::string kLongNone = "00000000000000000000000000000000:0000";

const std::string kEstablished = "01";
const std::string kFinWait1 = "04";
const std::string kCloseWait = "08";
const std::string kListen = "0A";

TEST_CASE("addresses are formatted in the usual notation") {
  const auto lines = Parsed({
      Line("0200000A:C350", "0500000A:1538", kEstablished, 5),
      Line("00000000000000000000000001000000:0050", kLongNone, kListen, 6),
      Line(kLongServer, kLongClient, kEstablished, 7),
  });
  CHECK(InWords(lines[0].peer) == "10.0.0.5:5432");
  CHECK(InWords(lines[1].own) == "[::1]:80");
  CHECK(InWords(lines[2].own) == "127.0.0.1:8080");
}

TEST_CASE("two sockets of a job are one connection") {
  const auto ends =
      FindTcpPeers(Parsed({Line(kServer, kNone, kListen, 4),
                           Line(kServer, kClient, kEstablished, 5),
                           Line(kClient, kServer, kEstablished, 6)}),
                   {4, 5, 6});
  REQUIRE(ends.size() == 2);
  CHECK(ends.at(5).kind == Kind::kOfJob);
  CHECK(ends.at(5).inode == 6);
  CHECK(ends.at(6).inode == 5);
}

TEST_CASE("a server for IPv6 has a client by IPv4") {
  const auto ends =
      FindTcpPeers(Parsed({Line(kClient, kServer, kEstablished, 6),
                           Line(kLongServer, kLongClient, kEstablished, 5)}),
                   {5, 6});
  CHECK(ends.at(5).kind == Kind::kOfJob);
  CHECK(ends.at(6).kind == Kind::kOfJob);
}

TEST_CASE("outgoing and accepted external connections are distinguished") {
  const std::vector<std::string> both = {
      Line(kServer, kClient, kEstablished, 5),
      Line(kClient, kServer, kEstablished, 6)};
  SECTION("a client of another program") {
    CHECK(FindTcpPeers(Parsed(both), {6}).at(6).kind == Kind::kOutside);
  }
  SECTION("a server without a listener") {
    CHECK(FindTcpPeers(Parsed(both), {5}).at(5).kind == Kind::kOutside);
  }
  SECTION("a server") {
    auto lines = both;
    lines.push_back(Line("00000000:1F90", kNone, kListen, 4));
    CHECK(FindTcpPeers(Parsed(lines), {4, 5}).at(5).kind == Kind::kClient);
  }
  SECTION("of another machine") {
    const auto lines =
        Parsed({Line("0200000A:1F90", "0500000A:C350", kEstablished, 5),
                Line(kLongNone.substr(0, 33) + "1F90", kLongNone, kListen, 4)});
    CHECK(FindTcpPeers(lines, {4, 5}).at(5).kind == Kind::kClient);
    CHECK(FindTcpPeers(lines, {5}).at(5).kind == Kind::kOutside);
  }
}

TEST_CASE("sockets that changed between two scans are left out") {
  const std::string listener = Line(kServer, kNone, kListen, 4);
  const std::string client = Line(kClient, kServer, kEstablished, 6);
  const std::string server = Line(kServer, kClient, kEstablished, 5);
  const std::string not_accepted = Line(kServer, kClient, kEstablished, 0);
  const auto now = Parsed({listener, client, server});
  CHECK(StableConnections(now, now).size() == 3);
  // The inode of the server's end is of a file that nobody has seen yet.
  CHECK(
      StableConnections(Parsed({listener, client, not_accepted}), now).size() ==
      1);
  CHECK(StableConnections(Parsed({listener}), now).size() == 1);
}

TEST_CASE("the socket of an exited program is not a peer") {
  SECTION("the kernel sends the rest") {
    const auto lines = Parsed({Line(kServer, kClient, kFinWait1, 0),
                               Line(kClient, kServer, kEstablished, 6)});
    CHECK(FindTcpPeers(lines, {6}).at(6).kind == Kind::kGone);
  }
  SECTION("nothing is left of it") {
    const auto lines = Parsed({Line(kClient, kServer, kCloseWait, 6)});
    CHECK(FindTcpPeers(lines, {6}).at(6).kind == Kind::kGone);
  }
}

TEST_CASE("a connection may wait for its listener") {
  const std::vector<std::string> waiting = {
      Line(kServer, kNone, kListen, 4), Line(kServer, kClient, kEstablished, 0),
      Line(kClient, kServer, kEstablished, 6)};
  SECTION("within the job") {
    const auto lines = Parsed(waiting);
    CHECK(FindTcpPeers(lines, {4, 6}).at(6).kind == Kind::kNotAccepted);
    const auto queues = FindQueues(lines, {4, 6});
    REQUIRE(queues.size() == 1);
    CHECK(queues.at(4).of_job == 1);
    CHECK(queues.at(4).outside == 0);
  }
  SECTION("at that of another program") {
    CHECK(FindTcpPeers(Parsed(waiting), {6}).at(6).kind == Kind::kOutside);
  }
  SECTION("of another program") {
    CHECK(FindQueues(Parsed(waiting), {4}).at(4).outside == 1);
  }
  SECTION("of a program that has ended") {
    const auto lines = Parsed({Line(kServer, kNone, kListen, 4),
                               Line(kServer, kClient, kCloseWait, 0)});
    CHECK(FindQueues(lines, {4}).at(4).of_job == 1);
  }
  SECTION("none") {
    CHECK(FindQueues(Parsed({waiting[0]}), {4}).empty());
  }
}

}  // namespace
}  // namespace ssi::checkpoint
