// Load history of the nodes over the last few minutes, so that a freshly loaded
// web UI does not start with empty charts. Sampled and served by web::Server.
#ifndef SSI_NODE_WEB_PAST_H_
#define SSI_NODE_WEB_PAST_H_

#include <array>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "proto/control.pb.h"
#include "proto/page.pb.h"

namespace ssi::web {

// Owner:   Server.
// Threads: event loop thread only.
class Past {
 public:
  static constexpr std::chrono::seconds kEvery{5};
  static constexpr std::size_t kLooks = 60;

  // Appends a sample for each node. Drops the history of nodes not in `nodes`.
  void Add(const wire::NodesResponse& nodes);
  [[nodiscard]] wire::Past Tell() const;

 private:
  using Look = std::array<std::uint32_t, 3>;  // load, memory, guests

  std::map<std::string, std::deque<Look>> nodes_;
};

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_PAST_H_
