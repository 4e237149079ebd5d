// Queries each daemon's view of the cluster through ssictl. Used by the tests
// in cluster/membership.
#ifndef SSI_TEST_CLUSTER_MEMBERSHIP_VIEWS_H_
#define SSI_TEST_CLUSTER_MEMBERSHIP_VIEWS_H_

#include <map>
#include <string>
#include <vector>

#include "support/cluster.h"

namespace ssi::test {

// One ssid, addressed by its control socket.
class View {
 public:
  explicit View(std::string control) : control_(std::move(control)) {}
  // For a node of `ssictl local`.
  View(const Cluster& cluster, const std::string& node)
      : View(node == "n1"
                 ? cluster.runtime_dir() + "/control"
                 : cluster.runtime_dir() + "/local/" + node + "/control") {}

  [[nodiscard]] Output Ssictl(const std::vector<std::string>& arguments) const;
  // The states of all nodes that it knows, by name.
  [[nodiscard]] std::map<std::string, std::string> States() const;
  [[nodiscard]] bool Sees(const std::string& node,
                          const std::string& state) const;
  [[nodiscard]] std::string Events() const;

 private:
  std::string control_;
};

// Waits until all views show `node` in `state`.
bool AllSee(const std::vector<View>& views, const std::string& node,
            const std::string& state, std::chrono::milliseconds limit);
// Waits until all views report the same history.
bool AllAgree(const std::vector<View>& views, std::chrono::milliseconds limit);

}  // namespace ssi::test

#endif  // SSI_TEST_CLUSTER_MEMBERSHIP_VIEWS_H_
