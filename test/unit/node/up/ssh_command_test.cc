#include "node/up/ssh_command.h"

#include <algorithm>

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

using Remedy = SshFailure::Remedy;

TEST_CASE("ssh errors are reported with advice", "[up]") {
  struct Case {
    const char* errors;
    const char* text;
    Remedy remedy;
  };
  const Host host{.user = "me", .name = "b", .port = 2222};
  for (const auto& [errors, text, remedy] : {
           Case{
               "ssh: Could not resolve hostname b: Name or service not known\n",
               "cannot resolve host b", Remedy::kNone},
           {"ssh: connect to host b port 22: Connection refused\r\n",
            "connection refused", Remedy::kNone},
           {"ssh: connect to host b port 22: Connection timed out\r\n",
            "firewall", Remedy::kNone},
           {"Welcome!\nme@b: Permission denied (publickey,password).\n",
            "`ssh-copy-id -p 2222 me@b`", Remedy::kAsk},
           {"Host key verification failed.\n",
            "`ssh -p 2222 me@b` to verify it", Remedy::kAsk},
           {"@ WARNING: REMOTE HOST IDENTIFICATION HAS CHANGED! @\nx\n"
            "Host key verification failed.\n",
            "ssh-keygen -R '[b]:2222'", Remedy::kNone},
           {"kex_exchange_identification: Connection closed by remote host\n",
            "closed the connection", Remedy::kAgain},
           {"Warning: Permanently added 'b' to the list.\nsomething else\n\n",
            "ssh: something else", Remedy::kNone},
           {"", "without a message", Remedy::kNone},
       }) {
    INFO(errors);
    auto trouble = ExplainSsh(host, errors);
    CHECK_THAT(trouble.text, Catch::Contains(text));
    CHECK(trouble.remedy == remedy);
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
