#include "node/up/shared_libraries.h"

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::up {
namespace {

TEST_CASE("the libraries of glibc are not copied to hosts", "[up]") {
  const auto found = ParseLdd(
      "\tlinux-vdso.so.1 (0x00007ffd)\n"
      "\tlibstdc++.so.6 => /my env/lib/libstdc++.so.6 (0x00007f01)\n"
      "\tlibcrypto.so.3 => /env/lib/libcrypto.so.3 (0x00007f02)\n"
      "\tlibc.so.6 => /lib64/libc.so.6 (0x00007f03)\n"
      "\t/lib64/ld-linux-x86-64.so.2 (0x00007f04)\n");
  REQUIRE(found);
  CHECK(*found == Libraries{{"libcrypto.so.3", "/env/lib/libcrypto.so.3"},
                            {"libstdc++.so.6", "/my env/lib/libstdc++.so.6"}});
}

TEST_CASE("a library that is missing at home is named", "[up]") {
  const auto found = ParseLdd("\tlibfuse3.so.4 => not found\n");
  REQUIRE_FALSE(found);
  CHECK(found.error().message == "the library libfuse3.so.4 is missing");
}

TEST_CASE("a wrapped program runs after its libraries are in place", "[up]") {
  const test::TemporaryDirectory directory;
  const std::string binary("a\0\n\xff", 4);
  const std::string large(300'000, 'b');
  std::string script =
      WrapWithLibraries("#!/bin/sh\necho \"$1\"; ls \"${0%/*}/lib\"\n",
                        {{"liba.so.1", binary}, {"libb++.so.2", large}});
  const bool complete = GENERATE(true, false);
  script.resize(script.size() - (complete ? 0 : 1));
  test::Spawn spawn;
  spawn.command = {directory.path() + "/program", "one argument"};
  std::ofstream(spawn.command[0], std::ios::binary) << script;
  std::filesystem::permissions(spawn.command[0],
                               std::filesystem::perms::owner_all);

  const auto run = test::RunToEnd(spawn);
  if (complete) {
    CHECK(run.out == "one argument\nliba.so.1\nlibb++.so.2\n");
    CHECK(test::ReadAllOf(directory.path() + "/lib/liba.so.1") == binary);
    CHECK(test::ReadAllOf(directory.path() + "/lib/libb++.so.2") == large);
  } else {
    CHECK(test::Describe(run.status) == "exit 1");
    CHECK(run.err == "the programs arrived incomplete\n");
  }
}

}  // namespace
}  // namespace ssi::up
