// `ssictl up` with ssh, and with logins, as people and administrators have set
// them up.
#include <catch2/catch.hpp>

#include "hosts/hosts.h"

namespace ssi::test {
namespace {

using Catch::Contains;

void WriteOn(const Hosts& hosts, const std::string& host,
             const std::string& path, const std::string& text) {
  hosts.Must(host, "cat >" + path + " <<'END'\n" + text + "END");
}

TEST_CASE("interactive settings in the ssh config do not interfere",
          "[hosts][sample]") {
  const Hosts hosts({"a", "b", "c"});
  WriteOn(hosts, "a", ".ssh/config", R"(
IgnoreUnknown UseKeychain
UseKeychain yes
Host b
  RemoteCommand tmux attach
  RequestTTY force
  StdinNull yes
  PermitLocalCommand yes
  LocalCommand touch ~/local-command
Host c
  SessionType none
  ForkAfterAuthentication yes
Host *
  ControlMaster auto
  ControlPath ~/.ssh/master-%h
  ControlPersist 600
)");
  hosts.Must("a", "ssictl up --timeout 20 b c");
  CHECK(hosts.SsidOf("b") != 0);
  CHECK(hosts.SsidOf("c") != 0);
  CHECK_THAT(hosts.Must("a", "ls . .ssh"),
             !Contains("master-") && !Contains("local-command"));

  // A connection that its user keeps is the only way in now, and stays.
  hosts.Must("a", "ssh c </dev/null >/dev/null 2>&1");
  hosts.Must("c", "rm .ssh/authorized_keys");
  CHECK_THAT(hosts.Must("a", "ssictl down --purge"),
             Contains("c: the programs were removed"));
  hosts.Must("a", "ssh -O exit c");
}

// Runs its arguments on a terminal, types the password at each prompt, and
// prints all that the terminal shows.
constexpr const char* kAtTerminal = R"(
import os, pty, re, sys
child, terminal = pty.fork()
if child == 0:
    os.execvp(sys.argv[1], sys.argv[1:])
shown = b""
try:
    while part := os.read(terminal, 4096):
        shown += part
        if re.search(rb"assword[^\n]*: $", shown):
            os.write(terminal, b"open sesame\n")
except OSError:
    pass
sys.stdout.buffer.write(shown)
sys.exit(os.waitstatus_to_exitcode(os.wait()[1]))
)";

std::size_t CountOf(const std::string& part, const std::string& text) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != std::string::npos;
       at = text.find(part, at + 1)) {
    ++count;
  }
  return count;
}

TEST_CASE("a password is asked for once", "[hosts][sample]") {
  SkipTestWithout("python3");
  const Hosts hosts({"a", "b", "c"});
  for (const std::string host : {"b", "c"}) {
    hosts.Must("root@" + host, R"(
        rm ~user/.ssh/authorized_keys &&
        echo 'user:open sesame' | chpasswd -c SHA256 &&
        sed -i '/^PasswordAuthentication/d' /etc/ssh/sshd_config &&
        kill -HUP $(pgrep -o -x sshd) &&
        until [ $(grep -c 'listening on 0' /run/sshd.log) = 2 ]; do :; done)");
  }
  hosts.Do({"cable", "b", "rate=100"});  // long enough for progress
  WriteOn(hosts, "a", "at-terminal", kAtTerminal);
  auto shown = hosts.Must("a", "python3 at-terminal ssictl up b c");
  INFO(shown);
  CHECK(CountOf("assword", shown) == 1);
  CHECK_THAT(shown, Contains("Password for b, c ") && !Contains("sesame"));
  CHECK(CountOf("MiB each", shown) == 1);
  CHECK_THAT(shown, Contains("b: copying the programs ("));
  CHECK(hosts.SsidOf("c") != 0);

  // Two logins there: to end it, and to remove it.
  hosts.Must("c", "pkill -KILL -x ssid");
  shown =
      hosts.Must("a", "python3 at-terminal ssictl down --limit 1 --purge c");
  INFO(shown);
  CHECK(CountOf("assword", shown) == 1);
  CHECK_THAT(shown, Contains("stopped over ssh") && Contains("were removed"));
}

// Played: programs that answer as those of systemd do.
TEST_CASE("ssid runs outside the login session if logout kills all processes",
          "[hosts][sample]") {
  const Hosts hosts({"a", "b"});
  WriteOn(hosts, "b", "systemd", R"(#!/bin/sh
case "${0##*/} $*" in
  busctl*KillUserProcesses*) printf 'b true\nas 0\nas 0\n' ;;
  loginctl*Name*) id -un ;;
  loginctl*Linger*) cat ~/lingers ;;
  'systemd-run --user --scope '*)
    until [ "$1" = -- ]; do shift; done
    shift
    echo "$1" >~/in-scope
    exec "$@" ;;
esac
)");
  hosts.Must("b", R"(chmod +x systemd && echo no >lingers && mkdir bin &&
      for name in busctl loginctl systemd-run; do ln systemd bin/$name; done &&
      printf '%s\n' XDG_SESSION_ID=7 PATH=$HOME/bin:/usr/bin >.ssh/environment)");
  const auto refused = hosts.Run("a", "ssictl up b");
  CHECK(Describe(refused.status) == "exit 1");
  CHECK_THAT(refused.err, Contains("`loginctl enable-linger` there"));
  CHECK(hosts.SsidOf("b") == 0);

  hosts.Must("b", "echo yes >lingers");
  hosts.Must("a", "ssictl up b");
  CHECK(hosts.SsidOf("b") != 0);
  CHECK_THAT(hosts.Read("b", "/home/user/in-scope"),
             Catch::EndsWith("/ssid\n"));
  CHECK_THAT(hosts.Must("a", "ssictl down"), Contains("node b has left"));
}

}  // namespace
}  // namespace ssi::test
