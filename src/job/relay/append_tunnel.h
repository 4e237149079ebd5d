// Carries home what a job that has migrated as a whole appends by name to a
// file that the relay copies its output to. The relay knows which lines the job
// repeats, and appends from two NFS clients would overwrite each other.
#ifndef SSI_JOB_RELAY_APPEND_TUNNEL_H_
#define SSI_JOB_RELAY_APPEND_TUNNEL_H_

#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "checkpoint/streams/streams.h"
#include "fs/shared/file_stat.h"
#include "job/relay/stream_tunnel.h"
#include "process/relay_queries.h"

namespace ssi {

// Paths by stream.
using OutputPaths = std::map<std::uint64_t, std::string>;

// Call in the relay. Returns the regular files that it copies output to.
OutputPaths RelayedOutputFiles(const checkpoint::Streams& streams);

// Owner:   JobHost.
// Threads: event loop thread only.
class AppendSender {
 public:
  explicit AppendSender(StreamTunnel& tunnel) : tunnel_(tunnel) {}

  // Answers a kFilterAppend query; without asking home, if it is for another
  // file.
  void Forward(ReceivedQuery query);
  // Returns true if it handled the frame.
  bool OnFrame(const proto::FrameHeader& header, std::string_view payload);

 private:
  StreamTunnel& tunnel_;
  std::map<std::uint64_t, FileStat> files_;  // by stream
  std::deque<ReceivedQuery> unanswered_;
};

// Owner:   HomeEnd.
// Threads: event loop thread only.
class AppendReceiver {
 public:
  explicit AppendReceiver(StreamTunnel& tunnel) : tunnel_(tunnel) {}

  // Tells the job host about the files. Call before the job runs.
  void Announce(const OutputPaths& paths);
  // Returns true if it handled the frame.
  bool OnFrame(const proto::FrameHeader& header, std::string_view payload);
  // Passes the appends to the relay, once it has the output that precedes them.
  void Deliver();

 private:
  struct Append {
    std::uint64_t stream = 0;
    std::string data;
  };

  StreamTunnel& tunnel_;
  std::map<std::uint64_t, UniqueFd> files_;  // by stream
  std::deque<Append> undelivered_;
};

}  // namespace ssi

#endif  // SSI_JOB_RELAY_APPEND_TUNNEL_H_
