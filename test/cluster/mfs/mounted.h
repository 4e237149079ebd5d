// `ssictl mount` for a test's cluster.
#ifndef SSI_TEST_CLUSTER_MFS_MOUNTED_H_
#define SSI_TEST_CLUSTER_MFS_MOUNTED_H_

#include <unistd.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "support/cluster.h"

namespace ssi::test {

inline void SkipWithoutFuse() {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    SkipTest("this user may not open /dev/fuse");
  }
}

// The mount shows a link for a directory that the nodes share with this one.
// They keep `shared` under that name, while here it becomes `new_name`, so that
// a test can use one directory both through the mount and as on its node.
inline void RenameAtHome(const std::string& shared,
                         const std::string& new_name) {
  std::filesystem::rename(shared, new_name);
  std::filesystem::create_directory(shared);
}

class Mount {
 public:
  Mount(const Cluster& cluster, std::string point,
        std::vector<std::string> options = {})
      : cluster_(cluster), point_(std::move(point)) {
    std::filesystem::create_directory(point_);
    options.insert(options.begin(), {"mount", point_});
    const auto mounted = cluster_.Ssictl(options);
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
