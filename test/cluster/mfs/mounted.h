// `ssictl mount` for a test's cluster.
#ifndef SSI_TEST_CLUSTER_MFS_MOUNTED_H_
#define SSI_TEST_CLUSTER_MFS_MOUNTED_H_

#include <unistd.h>

#include <filesystem>
#include <string>
#include <utility>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {

inline void SkipWithoutFuse() {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
}

class Mount {
 public:
  Mount(const Cluster& cluster, std::string point)
      : cluster_(cluster), point_(std::move(point)) {
    std::filesystem::create_directory(point_);
    const auto mounted = cluster_.Ssictl({"mount", point_});
    INFO(mounted.err);
    REQUIRE(Describe(mounted.status) == "exit 0");
  }
  ~Mount() { (void)Unmount(); }
  Mount(const Mount&) = delete;
  Mount& operator=(const Mount&) = delete;
  Mount(Mount&&) = delete;
  Mount& operator=(Mount&&) = delete;

  [[nodiscard]] std::string Unmount() const {
    return Describe(cluster_.Ssictl({"unmount", point_}).status);
  }
  [[nodiscard]] const std::string& point() const { return point_; }

 private:
  const Cluster& cluster_;
  std::string point_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_MFS_MOUNTED_H_
