// The versions of cached files on a local disk, and the rules for NFS. Real NFS
// is in test/vms/cases/nfs-read-cache.
#include "fs/cache/home_cache.h"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include <catch2/catch.hpp>

#include "fs/cache/nfs_attributes.h"
#include "support/child.h"

namespace ssi {
namespace {

using namespace std::chrono_literals;

struct CacheRig {
  [[nodiscard]] std::string Create(const std::string& name) const {
    std::string path = directory.path() + "/" + name;
    std::ofstream(path) << "data";
    return path;
  }
  HomeCache::Handle Acquire(const std::string& path) {
    auto handle = cache.Acquire(path, type);
    REQUIRE(handle.has_value());
    return *handle;
  }

  test::TemporaryDirectory directory;
  FileSystemType type = FindFileSystemType("ext4");
  Loop loop;
  FileWatch watch{loop};
  std::vector<std::uint32_t> stale;
  HomeCache cache{loop, watch, [this](std::uint32_t version) {
                    stale.push_back(version);
                  }};
};

TEST_CASE_METHOD(CacheRig, "a version outlives its readers, but not a change") {
  const std::string path = Create("file");
  const auto version = Acquire(path).version;
  CHECK(version->AnyFd() == nullptr);
  CHECK(Acquire(path).version == version);
  CHECK(stale.empty());
  SECTION("a write") {
    CHECK(Acquire(Create("file")).version != version);
  }
  SECTION("a writer that could map it") {
    const auto writer = Open(path, O_RDWR);
    const auto refused = cache.Acquire(path, type);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error() == SlowCause::kMayChange);
  }
  SECTION("its removal") {
    ::unlink(path.c_str());
    watch.Look();
  }
  CHECK(stale == std::vector{version->number()});
}

TEST_CASE_METHOD(CacheRig, "a full cache evicts the oldest closed file") {
  const auto open = Acquire(Create("open"));
  const auto closed = Acquire(Create("closed")).version;
  for (int i = 0; i < 1023; ++i) {
    Acquire(Create(std::to_string(i)));
  }
  CHECK(stale == std::vector{closed->number()});
}

TEST_CASE("the lifetime of NFS attributes follows the mount options") {
  const Mounts mounts = ParseMounts(
      "36 35 0:53 / /home rw - nfs s:/home rw,acregmin=7,acregmax=9,hard\n");
  CHECK(mounts.at(36).device == "0:53");
  CHECK(AttributeLifetime(mounts.at(36).options) == 7s);
  CHECK(AttributeLifetime("rw,vers=4.2") == 3s);
  CHECK(AttributeLifetime("rw,acregmax=1") == 1s);
  CHECK(AttributeLifetime("rw,sync,acregmin=0,acregmax=0,noac") == 0s);
}

TEST_CASE("a recent ctime settles after a whole tick") {
  CHECK(TimeToSettle(100'001ms, 200s) == 0s);
  CHECK(TimeToSettle(100'001ms, 102s) == 20ms);
  CHECK(TimeToSettle(100'001ms, 50s) == 20ms);
  CHECK(TimeToSettle(100s, 102s) == 2s);
}

}  // namespace
}  // namespace ssi
