// A three-node cluster with a test directory, and accessors for the call counts
// of --stats. Used by the file and shared memory tests.
#ifndef SSI_TEST_CLUSTER_DESCRIPTORS_SHARED_H_
#define SSI_TEST_CLUSTER_DESCRIPTORS_SHARED_H_

#include <cstdint>
#include <string>
#include <vector>

#include <catch2/catch.hpp>
#include <google/protobuf/util/json_util.h>

#include "proto/control.pb.h"
#include "support/cluster.h"

namespace ssi::test {

// The directory is shared by all nodes, or visible only at home.
struct ClusterWithDirectory {
  enum class By : std::uint8_t { kAll, kHome };
  explicit ClusterWithDirectory(By by = By::kAll)
      : cluster(3, by == By::kAll
                       ? std::vector<std::string>{"--shared", directory.path()}
                       : std::vector<std::string>()) {}
  TemporaryDirectory directory;
  Cluster cluster;
  std::vector<std::string> options;  // ssirun options for the random steps
  bool mostly_reads = false;  // in the random steps, to exercise the cache
};

inline wire::JobStats StatsOfJob(const std::string& file) {
  wire::JobStats stats;
  REQUIRE(google::protobuf::util::JsonStringToMessage(ReadAllOf(file), &stats)
              .ok());
  return stats;
}
inline wire::JobStats StatsOfJob(const std::string& file, int processes) {
  wire::JobStats stats = StatsOfJob(file);
  REQUIRE(stats.processes_size() == processes);
  return stats;
}

// For a job with one process.
inline wire::ProcessStats StatsOf(const std::string& file) {
  return StatsOfJob(file, 1).processes(0);
}

// Counts the calls of a class: all, or only those called `name`.
inline std::uint64_t CallsOf(const wire::ProcessStats& process,
                             const std::string& of_class,
                             const std::string& name = "") {
  std::uint64_t count = 0;
  for (const auto& call : process.calls()) {
    const bool meant =
        call.class_() == of_class && (name.empty() || call.name() == name);
    count += meant ? call.count() : 0;
  }
  return count;
}
inline std::uint64_t CallsOf(const wire::JobStats& job,
                             const std::string& of_class,
                             const std::string& name) {
  std::uint64_t count = 0;
  for (const auto& process : job.processes()) {
    count += CallsOf(process, of_class, name);
  }
  return count;
}

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_DESCRIPTORS_SHARED_H_
