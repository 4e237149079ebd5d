#include "node/up/programs.h"

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "support/child.h"

namespace ssi::up {
namespace {

namespace fs = std::filesystem;

constexpr std::array kPrograms = {"ssictl", "ssid", "ssirun", "ssi-job",
                                  "ssimon"};

void Write(const fs::path& path, const std::string& bytes) {
  fs::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << bytes;
}

TEST_CASE("the programs sent to a machine run there", "[up]") {
  test::TemporaryDirectory directory;
  auto programs = Programs::In(SSI_BIN_DIR);
  REQUIRE(programs);
  auto parcel = programs->Archive();
  REQUIRE(parcel);
  Write(directory.path() + "/new/ssictl", **parcel);
  fs::permissions(directory.path() + "/new/ssictl", fs::perms::owner_all);
  test::Spawn unpack;
  unpack.command = {directory.path() + "/new/ssictl", "node", "unpack",
                    directory.path() + "/new", directory.path() + "/it"};
  REQUIRE(test::Describe(test::RunToEnd(unpack).status) == "exit 0");
  CHECK_FALSE(fs::exists(directory.path() + "/new"));
  for (const std::string name : kPrograms) {
    test::Spawn spawn;
    spawn.command = {directory.path() + "/it/" + name, "--version"};
    auto run = test::RunToEnd(spawn);
    INFO(name << run.err);
    CHECK(test::Describe(run.status) == "exit 0");
    CHECK(run.out.starts_with((name == "ssi-job" ? "ssirun" : name) + " "));
  }
}

TEST_CASE("the programs' directory is named after their contents", "[up]") {
  test::TemporaryDirectory directory;
  const fs::path from = directory.path();
  for (const std::string name : kPrograms) {
    Write(from / name, "is " + name);
  }
  auto first = Programs::In(from);
  REQUIRE(first);
  CHECK(first->name() == Programs::In(from)->name());
  Write(from / "ssid", "is another");
  CHECK(first->name() != Programs::In(from)->name());
  fs::remove(from / "ssid");
  CHECK_FALSE(Programs::In(from));
}

TEST_CASE("a bundled CRIU is copied with the programs", "[up]") {
  test::TemporaryDirectory directory;
  const fs::path root = directory.path();
  for (const std::string name : kPrograms) {
    Write(root / "bin" / name, "is " + name);
  }
  const std::string without = Programs::In(root / "bin")->name();
  Write(root / "lib/ssi/criu/criu", "is criu");
  fs::permissions(root / "lib/ssi/criu/criu", fs::perms::owner_all);
  Write(root / "lib/ssi/criu/COPYING", "its licence");
  auto programs = Programs::In(root / "bin");
  REQUIRE(programs);
  CHECK(programs->name() != without);

  Write(root / "new/ssictl", **programs->Archive());
  REQUIRE(UnpackPrograms(root / "new", root / "copy"));
  CHECK(test::ReadAllOf(root / "copy/criu/criu") == "is criu");
  CHECK(test::ReadAllOf(root / "copy/criu/COPYING") == "its licence");
  CHECK(Programs::In(root / "copy")->name() == programs->name());
}

TEST_CASE("programs that were cut or changed on their way are refused",
          "[up]") {
  test::TemporaryDirectory directory;
  const fs::path from = directory.path();
  for (const std::string name : kPrograms) {
    Write(from / name, std::string(5000, 'x') + name);
  }
  auto programs = Programs::In(from);
  REQUIRE(programs);
  const std::string parcel = **programs->Archive();
  std::string changed = parcel;
  changed[5100] ^= 1;
  for (const auto& bad : {std::string(), parcel.substr(0, parcel.size() - 1),
                          parcel.substr(0, 5000), parcel + "x", changed}) {
    Write(from / "new/ssictl", bad);
    CHECK_FALSE(UnpackPrograms(from / "new", from / "it"));
    CHECK_FALSE(fs::exists(from / "it"));
  }
  // Whoever is first is as good.
  for (int i = 0; i < 2; ++i) {
    Write(from / "new/ssictl", parcel);
    CHECK(UnpackPrograms(from / "new", from / "it"));
  }
  CHECK(test::ReadAllOf(from / "it/ssirun") ==
        std::string(5000, 'x') + "ssirun");
}

TEST_CASE("the most recently started programs are reachable as bin", "[up]") {
  test::TemporaryDirectory directory;
  const std::string all = directory.path() + "/programs/";
  for (char digit : {'1', '1', '2'}) {
    const std::string copy = all + std::string(32, digit);
    Write(copy + "/ssictl", std::string(1, digit));
    CHECK(LinkStablePath(copy) == all + "bin");
    CHECK(test::ReadAllOf(all + "bin/ssictl") == std::string(1, digit));
  }
  CHECK_FALSE(LinkStablePath(all + "ssi"));
  CHECK_FALSE(LinkStablePath("/usr/bin"));
}

}  // namespace
}  // namespace ssi::up
