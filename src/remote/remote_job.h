#ifndef SSI_REMOTE_REMOTE_JOB_H_
#define SSI_REMOTE_REMOTE_JOB_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/clock.h"
#include "base/ids.h"
#include "base/loop.h"
#include "files/away/home_bytes.h"
#include "proto/control.pb.h"
#include "proto/key.h"
#include "proto/shared_channel.h"
#include "remote/memory_links.h"
#include "remote/remote_process.h"

namespace ssi {

// What a job has on this node: its connections to home, and all its processes
// that are here or on their way. When the connection for calls is lost, all is
// kept for the next one that home makes; the guests compute on meanwhile.
//
// A camp that has no sandbox yet makes one when it has accepted a stay, while
// home freezes the process.
//
// Owner:      the guest supervisor, until `ended`.
// Threads:    the tracer's.
// Invariants: guests whose camp has heard nothing of home for long enough
//             (migration::GuestEndFor) are killed, before home gives them up.
class RemoteJob {
 public:
  struct Hooks {
    // Whether this node takes one more; Admit is the answer.
    std::function<void(const wire::GuestArrival&)> ask;
    std::function<void()> arrived;
    std::function<void(std::int32_t pid)> left;
    // Once, from the loop: it is over, and this must be destroyed.
    std::function<void()> ended;
  };
  struct Member {
    std::int32_t pid = 0;  // as its home's node shows it
    std::unique_ptr<RemoteProcess> remote_process;
    HostPid here{};  // the guest, once it has been seen
    // It has outgrown what this node gives: it stands still until it is home.
    bool too_large = false;
    // This node's daemon has heard of it.
    bool known = false;
  };

  RemoteJob(AwayPlaces places, std::string job, proto::Key key, Hooks hooks);
  ~RemoteJob();
  RemoteJob(const RemoteJob&) = delete;
  RemoteJob& operator=(const RemoteJob&) = delete;
  RemoteJob(RemoteJob&&) = delete;
  RemoteJob& operator=(RemoteJob&&) = delete;

  // A greeted connection.
  Status Connect(const wire::GuestConnection& connection, UniqueFd socket);
  void Admit(const wire::GuestAdmission& admission);
  [[nodiscard]] std::map<std::uint64_t, Member>& stays() { return processes_; }

 private:
  proto::SharedChannel::Callbacks ChannelCallbacks();
  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  Status OnPages(std::uint64_t number);
  void OnInvalidate(std::uint32_t version);
  Status OnEnter(std::uint64_t number, std::span<const std::byte> payload);
  Status OnBorn(std::uint64_t number, std::span<const std::byte> payload);
  void SayUnborn(std::uint64_t number);
  RemoteProcess& AddProcess(std::uint64_t number, std::int32_t pid, RemoteProcess::FirstImage first);
  Status OnImageConnection(std::uint64_t remote_process, UniqueFd socket,
                           const wire::GuestConnection& connection);
  void OnProcessEnded(std::uint64_t number);
  void OnReceived();
  [[nodiscard]] Nanos SinceHeard() const;
  void WatchHome();
  void End(const Error& error);
  void Tell(const std::function<void(RemoteProcess&)>& what);

  AwayPlaces places_;
  std::string job_;
  proto::Key key_;
  Hooks hooks_;
  proto::SharedChannel channel_;
  MemoryLinks memories_;
  HomeBytes bytes_;
  RemoteJobMemory shared_;
  std::map<std::uint64_t, Member> processes_;
  bool over_ = false;
  Nanos heard_at_;       // BOOTTIME: the last that came from home
  Nanos looked_at_;      // whether that is too long ago
  Nanos looked_before_;  // and the time before
  Timer home_timer_;
  Later later_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_REMOTE_JOB_H_
