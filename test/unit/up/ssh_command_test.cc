#include "up/ssh_command.h"

#include <algorithm>

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

using Cure = SshTrouble::Cure;

TEST_CASE("ssh errors are reported with advice", "[up]") {
  struct Case {
    const char* errors;
    const char* text;
    Cure cure;
  };
  const Host host{.user = "me", .name = "b", .port = 2222};
  for (const auto& [errors, text, cure] : {
           Case{
               "ssh: Could not resolve hostname b: Name or service not known\n",
               "no host has the name b", Cure::kNone},
           {"ssh: connect to host b port 22: Connection refused\r\n",
            "connection refused", Cure::kNone},
           {"ssh: connect to host b port 22: Connection timed out\r\n",
            "firewall", Cure::kNone},
           {"Welcome!\nme@b: Permission denied (publickey,password).\n",
            "`ssh-copy-id -p 2222 me@b`", Cure::kAsk},
           {"Host key verification failed.\n", "`ssh -p 2222 me@b` shows it",
            Cure::kAsk},
           {"@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nx\n"
            "Host key verification failed.\n",
            "ssh-keygen -R '[b]:2222'", Cure::kNone},
           {"kex_exchange_identification: Connection closed by remote host\n",
            "ends the connection", Cure::kAgain},
           {"Warning: Permanently added 'b' to the list.\nsomething else\n\n",
            "ssh: something else", Cure::kNone},
           {"", "without a word", Cure::kNone},
       }) {
    INFO(errors);
    auto trouble = ExplainSsh(host, errors);
    CHECK_THAT(trouble.text, Catch::Contains(text));
    CHECK(trouble.cure == cure);
  }
}

TEST_CASE("ssh is asked for a host as its user named it", "[up]") {
  auto words = SshCommand({.user = "me", .name = "b", .port = 2222}, "x", {});
  CHECK(words.front() == "ssh");
  CHECK(words.back() == "x");
  CHECK(words[words.size() - 2] == "b");
  auto has = [&](const std::string& word) {
    return std::ranges::find(words, word) != words.end();
  };
  CHECK(has("BatchMode=yes"));
  CHECK(has("2222"));
  CHECK(has("me"));
  CHECK(has("StdinNull=no"));
  words = SshCommand({.name = "b"}, "x", {.asks = true, .is_recent = false});
  CHECK_FALSE(has("StdinNull=no"));
  CHECK_FALSE(has("BatchMode=yes"));
  CHECK_FALSE(has("-p"));
  CHECK_FALSE(has("-l"));
}

}  // namespace
}  // namespace ssi::up
