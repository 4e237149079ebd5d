// ssimon's data source: polls the local ssid over the control socket for the
// nodes, processes and batches, and sends the user's requests. Used by
// monitor.cc.
#ifndef SSI_NODE_MONITOR_FEED_H_
#define SSI_NODE_MONITOR_FEED_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "node/monitor/model.h"
#include "proto/control_link.h"

namespace ssi::monitor {

// Keeps a Model up to date. Recovers if the daemon is gone for a while.
//
// Owner:   Monitor, or FetchOnce.
// Threads: event loop thread only.
class Feed {
 public:
  // `on_update` is called after each change to `model`.
  Feed(Loop& loop, const std::vector<std::string>& control_sockets,
       Model& model, std::function<void()> on_update);

  // Requests all lists. A request that is still pending is not repeated; the
  // delay is reported in Model::trouble instead.
  void Poll();
  // Sends a user's request and stores the outcome in Model::message.
  void Request(const wire::Request& request);
  // True once all requests of the last Poll() have completed or failed.
  [[nodiscard]] bool complete() const {
    return !nodes_asked_ && !processes_asked_ && !jobs_asked_;
  }
  [[nodiscard]] const std::optional<Error>& failure() const { return failure_; }

 private:
  void OnNodes(const Result<wire::Response>& response);
  void OnJobs(const Result<wire::Response>& response);
  void OnProcesses(const Result<wire::Response>& response);
  [[nodiscard]] std::string Trouble() const;
  void NotifyUpdate();

  Model& model_;
  std::function<void()> on_update_;
  SystemClock clock_;
  proto::ControlLink link_;
  std::optional<Nanos> nodes_asked_;
  std::optional<Nanos> processes_asked_;
  bool jobs_asked_ = false;
  std::optional<Error> failure_;
};

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_FEED_H_
