// The guest supervisor's endpoint for one process, from its arrival until it
// leaves or exits. Dispatches the frames of its stream, runs this node's role
// in its migrations, and owns the Guest. RemoteJob creates it; the peer at home
// is RemoteLink.
#ifndef SSI_REMOTE_REMOTE_PROCESS_H_
#define SSI_REMOTE_REMOTE_PROCESS_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "migration/migration_driver.h"
#include "proto/control.pb.h"
#include "proto/session.pb.h"
#include "proto/shared_channel.h"
#include "remote/away_process.h"
#include "remote/bulk_link_table.h"
#include "remote/guest_source.h"
#include "remote/guest_target.h"

namespace ssi {

// Owner:   RemoteJob, until `ended` is called.
// Threads: tracer thread only.
class RemoteProcess : private migration::MigrationDriver::Site {
 public:
  // The sender of the first image: home, or a third node that opens its own
  // connection.
  enum class FirstImage : std::uint8_t { kOfHome, kOfOther };
  struct Callbacks {
    proto::SharedChannel& channel;
    std::uint64_t stream;
    BulkLinkTable& memories;
    RemoteJobMemory& shared;
    FirstImage first;
  };

  struct Hooks {
    // The process has started running here.
    std::function<void()> arrived;
    // Called once, from the event loop. Must destroy this object.
    std::function<void()> ended;
  };
  RemoteProcess(RemoteContext context, std::string name,
                const Callbacks& callbacks, Hooks hooks);
  ~RemoteProcess() override;
  RemoteProcess(const RemoteProcess&) = delete;
  RemoteProcess& operator=(const RemoteProcess&) = delete;
  RemoteProcess(RemoteProcess&&) = delete;
  RemoteProcess& operator=(RemoteProcess&&) = delete;

  // Starts with a child that `parent` has forked here, instead of an image.
  void Begin(Guest::Child child, const RemoteProcess& parent);
  // Forks such a child from this process (Guest::MakeChild).
  Result<Guest::Child> MakeChild(const wire::Born& born);
  // Sends the daemon's admission decision to home.
  void Enter(const wire::GuestAdmission& admission);
  // Takes a third node's greeted connection, valid only for the first image.
  Status TakeImage(UniqueFd socket, const proto::TlsContext& context);
  // The syscall channel broke; home may reconnect.
  void OnLost(const Error& error);
  // Home will not reconnect.
  void OnHomeGone(const Error& error);
  // Home has closed the stream; destroys the guest.
  void Leave();

  // See Guest::PollStops.
  void PollStops(std::optional<HostPid> thread = std::nullopt);
  // The guest's pid on this node, or 0 unless HasGuest().
  [[nodiscard]] HostPid local_pid() const {
    return HasGuest() ? process_.guest->leader() : HostPid{};
  }
  // Asks home to take the process back, or to any node if `node_ends`.
  void AskToLeave(const std::string& reason, bool node_ends = false);
  void FreezeGuest(bool frozen);
  // Handles session::kInvalidate.
  void OnInvalidate(std::uint32_t version);
  [[nodiscard]] bool HasGuest() const;
  // Returns whether a migration from this node is in progress.
  [[nodiscard]] bool Leaves() const {
    return mover_.HasActiveRole(Role::kSource);
  }
  // Guest properties for process listings.
  [[nodiscard]] std::int32_t home_pid() const { return process_.home_pid; }
  [[nodiscard]] const std::string& home_node() const {
    return process_.home_node;
  }
  [[nodiscard]] const std::string& command() const { return process_.command; }
  // Reads /proc only if the guest has run since the last call.
  const wire::Usage& Usage();
  // As last sent home, which happens at least once a second.
  const wire::Usage& RecentUsage() { return usage_cpu_ ? usage_ : Usage(); }

 private:
  using Role = migration::Role;

  // ---- migration::MigrationDriver::Site ----
  void Transmit(Role from, Role to, const migration::Message& message) override;
  void OnNote(const std::string& text) override;
  void OnFinished(Role role, const migration::Finished& finished) override;
  Nanos TimeLeft(migration::TimerKind kind, Nanos limit, Nanos waited) override;
  std::string DescribeBlocker() override;

  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  Status HandleFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  Status OnMoveFrame(std::span<const std::byte> payload);
  Status OnOnward(std::span<const std::byte> payload);
  Status OnBulkAssigned(std::uint64_t number);
  void ReleaseBulk();
  void EndProcess(const std::string& reason);
  // Passes `event` to the current migration's state machine, if any.
  void Feed(migration::Event event);

  // The job's command-line options that affect a guest.
  struct GuestOptions {
    bool home_clock = false;
    bool in_place = false;
  };
  void MakeGuest(GuestOptions terms);
  void DropGuest();
  void SendUsage();

  Hooks hooks_;
  bool over_ = false;

  AwayProcess process_;
  GuestSource source_;
  GuestTarget target_;
  migration::MigrationDriver mover_;
  BulkLinkTable& bulk_links_;
  RemoteJobMemory& shared_;
  bool image_expected_;  // from a third node
  GuestOptions terms_;
  wire::Usage usage_;
  std::optional<Nanos> usage_cpu_;  // the CPU clock before usage_ was read
  Timer usage_timer_;
  Nanos usage_period_{};
  Later later_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_REMOTE_PROCESS_H_
