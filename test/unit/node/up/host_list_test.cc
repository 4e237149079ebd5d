#include "node/up/host_list.h"

#include <catch2/catch.hpp>

namespace ssi::up {
namespace {

std::string Describe(const Result<std::vector<Host>>& hosts) {
  if (!hosts) {
    return "error: " + hosts.error().message;
  }
  std::string text;
  for (const auto& host : *hosts) {
    text += (text.empty() ? "" : " ") + FormatHost(host);
    if (host.slots != 0) {
      text += "*" + std::to_string(host.slots);
    }
  }
  return text;
}

TEST_CASE("hosts are named as for ssh, MPI and Slurm", "[up]") {
  struct Case {
    const char* word;
    const char* hosts;
  };
  for (const auto& [word, hosts] : {
           Case{"b", "b"},
           {"me@b", "me@b"},
           {"me@b:22", "me@b:22"},
           {"b:2222", "b:2222"},
           {"b:4", "b*4"},
           {"b:1023", "b*1023"},
           {"ssh://b:443", "ssh://b:443"},
           {"ssh://me@b/", "me@b"},
           {"me@domain@b", "me@domain@b"},
           {"::1", "::1"},
           {"[2001:db8::1]", "2001:db8::1"},
           {"[2001:db8::1]:22", "[2001:db8::1]:22"},
           {"fe80::1%eth0", "fe80::1%eth0"},
           {"a,b,,c,", "a b c"},
           {"n[01-03,07]", "n01 n02 n03 n07"},
           {"n[8-11]", "n8 n9 n10 n11"},
           {"n[18446744073709551615]", "n18446744073709551615"},
           {"r[1-2]n[01-02],x", "r1n01 r1n02 r2n01 r2n02 x"},
           {"me@n[1-2]-ib:2222", "me@n1-ib:2222 me@n2-ib:2222"},
           {"n[1-2]:8", "n1*8 n2*8"},
       }) {
    INFO(word);
    CHECK(Describe(ParseHosts(word)) == hosts);
  }
}

TEST_CASE("a host reads as it is written", "[up]") {
  for (const char* word : {"b", "me@b:22", "b:2222", "ssh://b:443", "::1",
                           "[2001:db8::1]:22", "me@[::1]:22"}) {
    auto hosts = ParseHosts(word);
    REQUIRE(hosts);
    REQUIRE(hosts->size() == 1);
    auto again = ParseHosts(FormatHost(hosts->front()));
    REQUIRE(again);
    CHECK(again->front().SameAs(hosts->front()));
  }
}

TEST_CASE("an invalid host is refused with a reason", "[up]") {
  for (const char* word :
       {"-oProxyCommand=x", "me@-x", "@b", "a b", "a;b", "b:", "b:0", "b:x",
        "b:65536", "n[1-", "n]", "n[2-1]", "n[x]", "n[]", "n[1-99999999]",
        "n[1-3000]x[1-3000]", "a:b:c", "$(x)", "n[1-18446744073709551615]"}) {
    INFO(word);
    auto hosts = ParseHosts(word);
    REQUIRE_FALSE(hosts);
    CHECK(hosts.error().code == ErrorCode::kInvalid);
  }
}

TEST_CASE("host files of other programs are read", "[up]") {
  struct Case {
    const char* what;
    std::string text;
    const char* hosts;
  };
  for (const auto& [what, text, hosts] : {
           Case{"Open MPI",
                "# mine\nn1 slots=4\nn2 slots = 2 max_slots=8 # x\n",
                "n1*4 n2*2"},
           {"Open MPI, limits only", "n1 max-slots=3\nn2\n", "n1*3 n2"},
           {"Open MPI 5",
            "// mine\nn1 slots=4 // fast\n/* n2\nn3 */ n4 /* x */ max-cpu=2\n"
            "# of /etc/*\nn5 cores_per_socket=8 username=me port=22\n",
            "n1*4 n4*2 me@n5:22"},
           {"Open MPI, one left out", "^n2\nn[1-3]\n", "n1 n3"},
           {"GNU parallel",
            ":\n2/:\n8/n1\nme@n2\n@fast\n@fast+big/4/me@n3\n@fast/n4\n",
            "n1*8 me@n2 me@n3*4 n4"},
           {"GNU parallel, with ssh",
            "ssh -p 2222 n1\n2//usr/bin/ssh -lme n2 -p22\nssh://n3\n",
            "n1:2222 me@n2:22*2 n3"},
           {"addresses", "10.0.0.1 slots=2\n10.0.0.2 4\n",
            "10.0.0.1*2 10.0.0.2*4"},
           {"MPICH", "n1:4 binding=user:0,1\nn2:2 user=me\n", "n1*4 me@n2*2"},
           {"PBS", "n1\nn1\nn1\nn2\nn2\nn3\n", "n1*3 n2*2 n3"},
           {"SGE", "n1.x 4 all.q@n1.x <NULL>\nn2.x 8 all.q@n2.x UNDEFINED\n",
            "n1.x*4 n2.x*8"},
           {"Windows", "\xEF\xBB\xBFn1 slots=4\r\n\r\nn2\r\n", "n1*4 n2"},
           {"Notepad's Unicode", std::string("\xFF\xFEn\0001\0\n\0", 8), "n1"},
           {"no end of line", "n1\nn2", "n1 n2"},
           {"commas", "n1, n2 ,n[3-4]\n", "n1 n2 n3 n4"},
           {"ssh", "me@n1:2222\n[::1]:2222\n", "me@n1:2222 [::1]:2222"},
           {"hard blanks", "n1\xC2\xA0slots=4\n", "n1*4"},
           {"nothing", "# none\n\n", ""},
       }) {
    INFO(what);
    CHECK(Describe(ParseHostFile(text)) == hosts);
  }
}

TEST_CASE("an error in a host file is reported with its line", "[up]") {
  for (const char* line : {"n1 slot=4", "n1 slots=0", "n1 slots=many", "n1 n2",
                           "192.168.1.7 n1", "n1 4 8", "n[1-"}) {
    auto hosts = ParseHostFile("n0\n\n" + std::string(line) + "\n");
    INFO(line);
    REQUIRE_FALSE(hosts);
    CHECK_THAT(hosts.error().message, Catch::StartsWith("line 3: "));
  }
}

TEST_CASE("files that do not say which hosts are refused with what to do",
          "[up]") {
  struct Case {
    const char* text;
    const char* advice;
  };
  for (const auto& [text, advice] : {
           Case{"127.0.0.1\tlocalhost\n10.0.0.1 n1.org n1\n", "/etc/hosts |"},
           {"::1 ip6-localhost ip6-loopback\n", "/etc/hosts |"},
           {"+n0 slots=2\n", "needs no file"},
           {"rank 0=n1 slot=0\n", "pass its host file"},
           {"..\n", "~/.parallel/sshloginfile"},
           {"ssh -i key n1\n", "~/.ssh/config"},
           {"ssh n1 -p\n", "~/.ssh/config"},
           {"2//usr/local/bin/myssh n1\n", "~/.ssh/config"},
           {"me:secret@n1\n", "leave the password out"},
           {"n1 /* n2\n", "no */"},
       }) {
    INFO(text);
    CHECK_THAT(Describe(ParseHostFile(text)), Catch::StartsWith("error: ") &&
                                                  Catch::Contains(advice) &&
                                                  !Catch::Contains("secret"));
  }
}

}  // namespace
}  // namespace ssi::up
