#ifndef SSI_RELAY_HOME_END_H_
#define SSI_RELAY_HOME_END_H_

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
#include "job/front/front.h"
#include "job/job_link.h"
#include "proto/whole.pb.h"
#include "relay/job_host_link.h"
#include "relay/stream_tunnel.h"

namespace ssi {

// What is known at home of a job that is away as a whole.
struct AwayJob {
  wire::JobMoved where;
  pid_t front = -1;  // ssirun
  std::vector<std::string> command;
  std::string checkpoints;  // their folder; empty: there are none
  bool goes_back = false;   // to the newest, where its node is lost
  bool verbose = false;
  bool debug = false;
};

// At home, in the place of a job's home supervisor while all of the job is on
// another node: to the relay what that one is, to this node's daemon the job.
// All that is said goes on to the other end (job_host.h).
//
// Owner:   its main, a child of the relay.
// Threads: the loop's.
class HomeEnd {
 public:
  using Streams = std::array<UniqueFd, 3>;

  // `relay`: the socket to it.
  HomeEnd(Loop& loop, AwayJob job, UniqueFd relay);
  ~HomeEnd() = default;
  HomeEnd(const HomeEnd&) = delete;
  HomeEnd& operator=(const HomeEnd&) = delete;
  HomeEnd(HomeEnd&&) = delete;
  HomeEnd& operator=(HomeEnd&&) = delete;

  // `streams`: the job's ends of its standard streams.
  Status Start(Streams streams);
  void SayToRelay(FrontMessage::Kind kind, int value,
                  std::string_view text = {});

 private:
  void CarryStreams(Streams streams);
  void OnPlace(std::uint64_t stream, std::span<const std::byte> payload);
  void Connect();
  void ConnectDaemon();
  void OnRelay(std::span<const std::byte> data,
               const std::vector<UniqueFd>& fds);
  void OnRelayClosed();
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  void OnMessage(std::string text);
  void Pass();
  void TellWindow();
  void OnLost(const std::string& reason);

  void OnRequest(const wire::Request& request);
  void OpenSession(const wire::Request& request);
  void Forward(const wire::Request& request);
  void OnResponse(std::string_view text);
  [[nodiscard]] wire::RegisterJob Registration() const;

  Loop& loop_;
  SystemClock clock_;
  AwayJob job_;
  wire::Registered registered_;
  MessageSocket relay_;
  std::unique_ptr<SignalSource> signals_;
  std::unique_ptr<JobLink> link_;
  std::unique_ptr<JobHostLink> session_;
  StreamTunnel streams_;
  UniqueFd terminal_;  // of the streams, if one is one
  Streams files_;      // those that the job has there itself
  // From there, until what was written before it is at the user's.
  std::vector<std::string> messages_;
  bool over_ = false;  // nothing more comes from there
};

// main of that process, whose standard streams are the job's.
int RunHomeEnd(AwayJob job, UniqueFd relay);

}  // namespace ssi

#endif  // SSI_RELAY_HOME_END_H_
