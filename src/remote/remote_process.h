#ifndef SSI_REMOTE_REMOTE_PROCESS_H_
#define SSI_REMOTE_REMOTE_PROCESS_H_

#include <cstdint>
#include <functional>
#include <span>
#include <string>

#include "base/clock.h"
#include "base/loop.h"
#include "migration/mover.h"
#include "proto/control.pb.h"
#include "proto/session.pb.h"
#include "proto/shared_channel.h"
#include "remote/away_process.h"
#include "remote/guest_source.h"
#include "remote/guest_target.h"
#include "remote/memory_links.h"

namespace ssi {

// One process's stay here, from its arrival until it has left or ended: what
// home says of it and of its moves, and the guest itself.
//
// Owner:   the camp, until `ended`.
// Threads: the tracer's.
class RemoteProcess : private migration::Mover::Site {
 public:
  // Whose image it begins with: home's, or that of a third node, which connects
  // for it.
  enum class FirstImage : std::uint8_t { kOfHome, kOfOther };
  struct Callbacks {
    proto::SharedChannel& channel;
    std::uint64_t stream;
    MemoryLinks& memories;
    RemoteJobMemory& shared;
    FirstImage first;
  };

  struct Hooks {
    // The process runs here.
    std::function<void()> arrived;
    // Once, from the loop; then this must be destroyed.
    std::function<void()> ended;
  };
  RemoteProcess(AwayPlaces places, std::string name, const Callbacks& callbacks, Hooks hooks);
  ~RemoteProcess() override;
  RemoteProcess(const RemoteProcess&) = delete;
  RemoteProcess& operator=(const RemoteProcess&) = delete;
  RemoteProcess(RemoteProcess&&) = delete;
  RemoteProcess& operator=(RemoteProcess&&) = delete;

  // Its guest is made here: a child of another one. Home learns it by that.
  void Begin(Guest::Child child, const RemoteProcess& parent);
  // What it has for such a child (Guest::MakeChild).
  Result<Guest::Child> MakeChild(const wire::Born& born);
  // Its node lets it in, or not.
  void Enter(const wire::GuestAdmission& admission);
  // A greeted connection of a third node, for the first image and no other.
  Status TakeImage(UniqueFd socket, const proto::TlsContext& context);
  // Home makes another connection if it wants the camp to go on.
  void OnLost(const Error& error);
  // It will not.
  void OnHomeGone(const Error& error);
  // Home needs nothing any more that is here of it.
  void Leave();

  // After each SIGCHLD.
  void PollStops();
  // This node wants it to go: asks home to take the process back.
  void AskToLeave(const std::string& reason);
  void FreezeGuest(bool frozen);
  // session::kInvalidate.
  void OnInvalidate(std::uint32_t version);
  [[nodiscard]] bool HasGuest() const;
  // A move of it from here is under way.
  [[nodiscard]] bool Leaves() const { return mover_.Plays(Role::kSource); }
  // Of the guest, for listings.
  [[nodiscard]] std::int32_t home_pid() const { return process_.home_pid; }
  [[nodiscard]] const std::string& home_node() const {
    return process_.home_node;
  }
  [[nodiscard]] const std::string& command() const { return process_.command; }
  [[nodiscard]] wire::Usage Usage() const;

 private:
  using Role = migration::Role;

  // ---- migration::Mover::Site ----
  void Transmit(Role from, Role to, const migration::Message& message) override;
  void OnNote(const std::string& text) override;
  void OnFinished(Role role, const migration::Finished& finished) override;
  Nanos TimeLeft(migration::TimerKind kind, Nanos limit, Nanos waited) override;
  std::string WhereItIs() override;

  void OnFrame(const proto::FrameHeader& header,
               std::span<const std::byte> payload);
  Status HandleFrame(const proto::FrameHeader& header,
                     std::span<const std::byte> payload);
  Status OnMoveFrame(std::span<const std::byte> payload);
  Status OnOnward(std::span<const std::byte> payload);
  Status OnMemory(std::uint64_t number);
  void EndProcess(const std::string& reason);
  // To the machine of the move that is under way, if one is.
  void Feed(migration::Event event);

  // What the user has said of its job.
  struct Terms {
    bool home_clock = false;
    bool in_place = false;
  };
  void MakeGuest(Terms terms);
  void DropGuest();
  void SendUsage();

  Hooks hooks_;
  bool over_ = false;

  AwayProcess process_;
  GuestSource source_;
  GuestTarget target_;
  migration::Mover mover_;
  MemoryLinks& memories_;
  RemoteJobMemory& shared_;
  bool image_expected_;  // of another node
  Terms terms_;
  Timer usage_timer_;
  Nanos usage_period_{};
  Later later_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_REMOTE_PROCESS_H_
