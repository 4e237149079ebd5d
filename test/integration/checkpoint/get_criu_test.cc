// Where get-criu finds its source. apt is the real one, with a root of its own;
// all archives are directories of one server of the test's.
#include <filesystem>
#include <fstream>
#include <regex>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "support/child.h"
#include "support/search_path.h"

namespace ssi::test {
namespace {

namespace fs = std::filesystem;
using Catch::Contains;
using namespace std::chrono_literals;

constexpr const char* kInMain = "/pool/main/c/criu/criu_4.2.1.orig.tar.xz";
constexpr const char* kInUniverse =
    "/pool/universe/c/criu/criu_4.2.1.orig.tar.xz";
constexpr const char* kOld =
    "/old/file/943aa42a53e9678fee0c8cb85c544afa2d331229";

void Write(const fs::path& path, const std::string& text) {
  fs::create_directories(path.parent_path());
  std::ofstream(path) << text;
  fs::permissions(path, fs::perms::owner_all);
}

// A machine on which all packages are installed, and the archives around it.
class Machine {
 public:
  Machine() : root_(directory_.path()), server_(Serve(root_)) {
    std::smatch port;
    std::string said;
    REQUIRE(Eventually(
        [&] {
          said = ReadAllOf(root_ / "server.out");
          return std::regex_search(said, port, std::regex("port (\\d+) "));
        },
        60s));
    url_ = "http://127.0.0.1:" + port[1].str();
    Write(root_ / "bin/dpkg-query", "#!/bin/sh\nprintf installed\n");
    Write(root_ / "bin/strip", "#!/bin/sh\ncp \"$3\" \"$2\"\n");
    Write(root_ / "apt.conf", "Dir \"" + (root_ / "apt").string() +
                                  "\";\nAPT::Sandbox::User \"root\";\n"
                                  "Acquire::Retries \"0\";\n");
    for (const char* directory :
         {"etc/apt/apt.conf.d", "var/lib/apt/lists/partial", "var/cache/apt"}) {
      fs::create_directories(root_ / "apt" / directory);
    }
    Write(root_ / "apt/var/lib/dpkg/status", "");
    MakeSource();
  }

  // The next line of its sources.list.
  void AddAptSource(const std::string& directory, const std::string& release,
                    const std::string& origin) {
    const fs::path dists = root_ / "www" / directory / "dists" / release;
    const std::string packages = "Package: x\nVersion: 1\nArchitecture: all\n";
    Write(dists / "main/binary-amd64/Packages", packages);
    Write(dists / "Release",
          "Origin: " + origin + "\nSuite: " + release +
              "\nDate: Sat, 01 Jan 2000 00:00:00 UTC\nArchitectures: amd64\n"
              "Components: main\nSHA256:\n " +
              Sha256Of(dists / "main/binary-amd64/Packages") + " " +
              std::to_string(packages.size()) +
              " main/binary-amd64/Packages\n");
    std::ofstream(root_ / "apt/etc/apt/sources.list", std::ios::app)
        << "deb [trusted=yes] " << url_ << "/" << directory << " " << release
        << " main\n";
    Must({"apt-get", "update"});
  }
  void Offer(const std::string& path) const {
    OfferOther(path, ReadAllOf(root_ / "source.tar"));
  }
  void OfferOther(const std::string& path, const std::string& bytes) const {
    Write(root_.string() + "/www" + path, bytes);
  }
  // Its PATH has what get-criu uses, and of apt, curl and wget only this one.
  void KeepToDownloader(const std::string& downloader) {
    Must({"sh", "-c",
          "for name in $0 awk cat chmod cp dirname env make mkdir mktemp mv "
          "nproc readlink rm sha256sum tail tar; do "
          "ln -s \"$(command -v $name)\" bin/; done",
          downloader});
    path_ = root_ / "bin";
  }

  [[nodiscard]] Output Run(std::vector<std::string> command) const {
    Spawn spawn;
    spawn.command = std::move(command);
    spawn.directory = root_;
    spawn.environment = {{"XDG_CACHE_HOME", root_ / "cache"},
                         {"PATH", path_},
                         {"APT_CONFIG", root_ / "apt.conf"},
                         {"no_proxy", "127.0.0.1"},
                         {"SSI_DEBIAN_ARCHIVE", url_ + "/debian"},
                         {"SSI_DEBIAN_SNAPSHOT", url_ + "/old/"}};
    return RunToEnd(spawn, 60s);
  }
  // The script, but for the checksum: that of the small source.
  [[nodiscard]] Output GetCriu() const { return Run({root_ / "get-criu"}); }
  // The places at which the source was looked for, in order.
  [[nodiscard]] std::vector<std::string> Asked() const {
    const std::string log = ReadAllOf(root_ / "server.err");
    const std::regex get(R"(GET (\S*/(pool|file)/\S*))");
    std::vector<std::string> paths;
    for (std::sregex_iterator at(log.begin(), log.end(), get), end; at != end;
         ++at) {
      paths.push_back((*at)[1]);
    }
    return paths;
  }
  void CheckBuilds(const std::vector<std::string>& asked) const {
    const Output run = GetCriu();
    INFO(run.err);
    CHECK(Describe(run.status) == "exit 0");
    CHECK(run.out == criu().string() + "\n");
    CHECK(Asked() == asked);
  }

  [[nodiscard]] const fs::path& root() const { return root_; }
  [[nodiscard]] fs::path criu() const {
    return root_ / "cache/ssi/criu-4.2.1/criu";
  }

 private:
  static Child Serve(const fs::path& root) {
    fs::create_directory(root / "www");
    Spawn spawn;
    spawn.command = {"python3", "-u",     "-m",       "http.server",
                     "0",       "--bind", "127.0.0.1"};
    spawn.directory = root / "www";
    spawn.out = root / "server.out";
    spawn.err = root / "server.err";
    return Child(spawn);
  }
  void Must(std::vector<std::string> command) const {
    const Output run = Run(std::move(command));
    INFO(run.out << run.err);
    REQUIRE(Describe(run.status) == "exit 0");
  }
  [[nodiscard]] std::string Sha256Of(const fs::path& file) const {
    return Run({"sha256sum", file}).out.substr(0, 64);
  }
  void MakeSource() const {
    Write(root_ / "source/Makefile",
          ".PHONY: criu\ncriu:\n\tmkdir criu && cp program criu/criu\n");
    Write(root_ / "source/program", "#!/bin/sh\necho 'Version: 4.2.1'\n");
    Write(root_ / "source/COPYING", "");
    Must({"tar", "-cf", "source.tar", "source"});
    const fs::path scripts = fs::path(SSI_SOURCE_DIR) / "scripts";
    fs::copy(scripts / "packages", root_);
    Write(root_ / "get-criu",
          std::regex_replace(ReadAllOf(scripts / "get-criu"),
                             std::regex("\nsha256=[0-9a-f]{64}"),
                             "\nsha256=" + Sha256Of(root_ / "source.tar")));
  }

  TemporaryDirectory directory_;
  fs::path root_;
  Child server_;
  std::string url_;
  std::string path_ = PathStartingWith(root_ / "bin");
};

void NeedTools() {
  for (const char* program : {"python3", "apt-get", "make"}) {
    SkipTestWithout(program);
  }
}

std::string Below(const std::string& archive, const char* file) {
  return "/" + archive + file;
}

TEST_CASE("get-criu takes Debian's mirror, not others of the same release",
          "[criu]") {
  NeedTools();
  Machine machine;
  machine.AddAptSource("docker", "bookworm", "Docker");
  machine.AddAptSource("security", "bookworm-security", "Debian");
  machine.AddAptSource("near", "bookworm", "Debian");
  machine.Offer(Below("near", kInMain));
  machine.CheckBuilds({Below("near", kInMain)});
  // The next time there is nothing to do.
  machine.CheckBuilds({Below("near", kInMain)});
}

TEST_CASE("get-criu on Ubuntu asks its mirror once, and then Debian",
          "[criu]") {
  NeedTools();
  Machine machine;
  machine.AddAptSource("ppa", "noble", "LP-PPA-somebody");
  machine.AddAptSource("ubuntu", "noble", "Ubuntu");
  machine.AddAptSource("ubuntu", "noble-updates", "Ubuntu");
  machine.Offer(Below("debian", kInMain));
  machine.CheckBuilds({Below("ubuntu", kInUniverse), Below("debian", kInMain)});
}

TEST_CASE("get-criu skips a wrong file and tries the archive of old versions",
          "[criu]") {
  NeedTools();
  Machine machine;
  machine.AddAptSource("near", "trixie", "Debian");
  machine.OfferOther(Below("near", kInMain), "Please log in first");
  machine.Offer(kOld);
  machine.CheckBuilds({Below("near", kInMain), Below("debian", kInMain), kOld});
}

void CheckDownloadsWith(const std::string& downloader) {
  NeedTools();
  SkipTestWithout(downloader);
  Machine machine;
  machine.KeepToDownloader(downloader);
  machine.Offer(kOld);
  machine.CheckBuilds({Below("debian", kInMain), kOld});
}

TEST_CASE("get-criu works with curl instead of apt", "[criu]") {
  CheckDownloadsWith("curl");
}

TEST_CASE("get-criu works with wget instead of apt", "[criu]") {
  CheckDownloadsWith("wget");
}

TEST_CASE("get-criu reports why each mirror failed, and leaves no files",
          "[criu]") {
  NeedTools();
  const Machine machine;
  machine.OfferOther(kOld, "something else");
  const Output run = machine.GetCriu();
  CHECK(Describe(run.status) == "exit 1");
  CHECK(run.out.empty());
  CHECK_THAT(run.err, Contains("404") && Contains("its checksum differs") &&
                          Contains("is there a network?"));
  CHECK(fs::is_empty(machine.root() / "cache/ssi"));
}

TEST_CASE("ssictl get-criu needs nothing beside ssictl", "[criu]") {
  NeedTools();
  const Machine machine;
  const std::string ssictl = machine.root() / "bin/ssictl";
  fs::copy(fs::path(SSI_BIN_DIR) / "ssictl", ssictl);
  Output run = machine.Run({ssictl, "get-criu", "--where"});
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, Contains("not built yet"));

  // It takes nothing but the real source.
  machine.Offer(kOld);
  run = machine.Run({ssictl, "get-criu"});
  CHECK(Describe(run.status) == "exit 1");
  CHECK_THAT(run.err, Contains("its checksum differs"));

  machine.CheckBuilds(
      {Below("debian", kInMain), kOld, Below("debian", kInMain), kOld});
  for (const Output& found : {machine.Run({ssictl, "get-criu"}),
                              machine.Run({ssictl, "get-criu", "--where"})}) {
    CHECK(Describe(found.status) == "exit 0");
    CHECK(found.out == machine.criu().string() + "\n");
  }
}

}  // namespace
}  // namespace ssi::test
