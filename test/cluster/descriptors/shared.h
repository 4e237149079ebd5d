// A cluster with a folder, and what --stats says of the calls in it.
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

// A cluster, and a folder that all its nodes see, or home alone.
struct Shared {
  enum class By : std::uint8_t { kAll, kHome };
  explicit Shared(By by = By::kAll)
      : cluster(3, by == By::kAll
                       ? std::vector<std::string>{"--shared", directory.path()}
                       : std::vector<std::string>()) {}
  TemporaryDirectory directory;
  Cluster cluster;
  std::vector<std::string> options;  // of ssirun, for the steps
  bool mostly_reads = false;         // the steps: what is just read, home lends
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

// Of a job with one process.
inline wire::ProcessStats StatsOf(const std::string& file) {
  return StatsOfJob(file, 1).processes(0);
}

// `name`: of one kind; empty: of all.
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
