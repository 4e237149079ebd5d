// ssid's HTTP server for the web UI (`ssictl web`) and /metrics. Listens only
// on 127.0.0.1. Created by the daemon (node/daemon.h).
#ifndef SSI_NODE_WEB_SERVER_H_
#define SSI_NODE_WEB_SERVER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/result.h"
#include "base/worker_threads.h"
#include "node/web/access.h"
#include "node/web/connections.h"
#include "node/web/http.h"
#include "node/web/past.h"
#include "node/web/picture.h"
#include "proto/listen.h"

namespace ssi::web {

// The static files contain no data; every data request must carry a session
// token. Snapshots are gathered only on demand and are shared by all clients.
//
// Owner:   the daemon.
// Threads: event loop thread only.
class Server {
 public:
  struct Identity {
    std::string node;
    std::string metrics_secret;
  };

  Server(Loop& loop, const Clock& clock, Identity identity, Ask ask);

  // Starts listening on `port`. Port 0 reuses an existing listener or picks a
  // free port.
  Result<std::uint16_t> Listen(std::uint32_t port);
  // Returns a single-use link to the web UI, or the URL and token for /metrics.
  wire::Response IssueLink(const wire::WebRequest& request);

 private:
  void Handle(const HttpRequest& request, const HttpRespond& respond);
  void HandleData(const HttpRequest& request, const HttpRespond& respond);
  void ServeSession(const HttpRequest& request, const HttpRespond& respond);
  void ServeMetrics(const HttpRequest& request, const HttpRespond& respond);
  void GatherMetrics(bool open, const HttpRespond& respond);
  void ServePicture(const HttpRespond& respond);
  void Act(const HttpRequest& request, const HttpRespond& respond);
  void Look();

  Loop& loop_;
  const Clock& clock_;
  Identity identity_;
  Ask ask_;
  Access access_;
  Past past_;
  Timer sample_timer_;
  std::string picture_;  // latest snapshot, as JSON
  Nanos picture_time_{};
  std::vector<HttpRespond> waiting_;  // requests waiting for the next snapshot
  wire::TaskCheckpoints tasks_;
  std::optional<Nanos> tasks_time_;
  Connections connections_;
  WorkerThreads threads_{loop_};
  std::map<std::uint16_t, std::unique_ptr<proto::Listener>> listeners_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_SERVER_H_
