// The home end: a process on the home node that acts as a proxy for the home
// supervisor while the whole job runs on another node. It forwards streams,
// messages and daemon requests to the job host (job_host.h). Forked by
// Generations.
#ifndef SSI_JOB_RELAY_HOME_END_H_
#define SSI_JOB_RELAY_HOME_END_H_

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/loop.h"
#include "base/message_socket.h"
#include "base/unique_fd.h"
#include "job/eviction.h"
#include "job/front/front.h"
#include "job/job_link.h"
#include "job/relay/append_tunnel.h"
#include "job/relay/job_host_link.h"
#include "job/relay/stream_tunnel.h"
#include "proto/whole.pb.h"

namespace ssi {

// The home node's information about a job that has migrated as a whole.
struct MigratedJob {
  wire::JobMoved where;
  pid_t front = -1;  // ssirun
  std::vector<std::string> command;
  std::vector<std::string> near;  // as in wire::RegisterJob
  std::string checkpoints;        // checkpoint directory; may be empty
  bool goes_back = false;         // restart automatically if the node is lost
  bool verbose = false;
  bool debug = false;
  int relay_queries = -1;    // borrowed; see UseRelay
  OutputPaths output_files;  // that the relay writes
};

// Appears to the relay as the home supervisor, and to the daemon as the job.
//
// Owner:   RunHomeEnd, in a child of the relay.
// Threads: event loop thread only.
class HomeEnd {
 public:
  using Streams = std::array<UniqueFd, 3>;

  // `relay` is the socket to the relay.
  HomeEnd(Loop& loop, MigratedJob job, UniqueFd relay);
  ~HomeEnd() = default;
  HomeEnd(const HomeEnd&) = delete;
  HomeEnd& operator=(const HomeEnd&) = delete;
  HomeEnd(HomeEnd&&) = delete;
  HomeEnd& operator=(HomeEnd&&) = delete;

  // `streams`: the job's ends of its standard streams.
  Status Start(Streams streams);
  void SendToRelay(FrontMessage::Kind kind, int value,
                   std::string_view text = {});
  // Prints on standard error, through the job host if the job writes to that
  // file directly.
  void Print(std::string_view line);

 private:
  void TunnelStreams(Streams streams);
  void OnFileOffset(std::uint64_t stream, std::span<const std::byte> payload);
  void DropStalePages();
  void RevalidateFiles() const;
  void Connect();
  void ConnectDaemon();
  void OnRelay(std::span<const std::byte> data,
               const std::vector<UniqueFd>& fds);
  void OnRelayClosed();
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnMessage(std::string text);
  void Pass();
  void SendWindowSize();
  void OnLost(const std::string& reason);

  void OnRequest(const wire::Request& request);
  // Requests a migration on behalf of the job's node; to home if `node` is
  // empty.
  void Evacuate(const std::string& node, const std::string& reason,
                std::uint64_t request_id = 0);
  void OnNodeEnds(std::uint64_t memory, const std::string& reason);
  void OnSuspension(const wire::Suspension& suspension);
  void Respond(const wire::Response& response);
  void OpenSession(const wire::Request& request);
  void Forward(const wire::Request& request);
  void OnResponse(std::string_view text);
  [[nodiscard]] wire::RegisterJob Registration() const;

  Loop& loop_;
  SystemClock clock_;
  MigratedJob job_;
  wire::Registered registered_;
  MessageSocket relay_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<JobLink> link_;
  std::unique_ptr<JobHostLink> session_;
  StreamTunnel streams_;
  AppendReceiver appends_{streams_};
  UniqueFd terminal_;  // valid if a stream is a terminal
  Streams files_;      // files that the remote job accesses directly
  std::vector<int> network_outputs_;  // among files_
  Timer cache_timer_{loop_};
  Eviction eviction_{loop_};
  Eviction::OnTried on_evicted_;
  // Messages from the job host, held until the preceding output is delivered.
  std::vector<std::string> messages_;
  bool outage_reported_ = false;
  bool over_ = false;  // the job host will send nothing more
};

// Main function of the home end. Its standard streams must be the job's.
int RunHomeEnd(MigratedJob job, UniqueFd relay);

}  // namespace ssi

#endif  // SSI_JOB_RELAY_HOME_END_H_
