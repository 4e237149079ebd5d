// The source side of a migration from a remote node, to home or onward to a
// third node: pre-copies memory, freezes the guest and sends its image.
// RemoteProcess owns it; migration::SourceMachine drives it.
#ifndef SSI_REMOTE_GUEST_SOURCE_H_
#define SSI_REMOTE_GUEST_SOURCE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "migration/bulk_client.h"
#include "migration/image_stream.h"
#include "migration/migration_driver.h"
#include "remote/away_process.h"

namespace ssi {

// Owner:   RemoteProcess, which reuses it for successive migrations.
// Threads: tracer thread only.
class GuestSource : public migration::SourceEndpoint {
 public:
  struct Hooks {
    std::function<void(migration::Event)> tell;  // feeds the SourceMachine
    std::function<void()> drop_guest;
  };

  GuestSource(AwayProcess& process, Hooks hooks)
      : process_(process),
        hooks_(std::move(hooks)),
        timer_(process.context.loop),
        linger_timer_(process.context.loop) {}

  // Connects to the target of an onward migration while the guest still runs.
  void Connect(const wire::SessionOpened& where,
               std::function<void(Status)> ready);
  // The connection that a migration uses: home's, or the one from Connect().
  enum class Route : std::uint8_t { kHome, kOnward };
  void Begin(Route route) { route_ = route; }
  // Handles a pre-copy command, which home sends before FREEZE
  // (migration/memory/pre_copy.h).
  void OnPreCopyCommand(const wire::Move& move);
  // Releases the resources of a finished migration.
  void Close();
  // Bytes transferred to the onward target so far.
  [[nodiscard]] std::uint64_t passed() const {
    return outbound_ ? outbound_->link().BytesTransferred() : 0;
  }
  // Size of the last image sent.
  [[nodiscard]] const migration::SendResult& sent() const { return sent_; }

  void Freeze() override;
  void Settle() override;
  void SendImage() override;
  void Resume(const std::string& reason) override;
  void Destroy(const std::string& reason) override;

 private:
  void Fail(std::string reason);
  // Calls `then` once the bulk connection is ready. Returns false if it is
  // lost.
  bool WithLink(std::function<void(migration::BulkLink&)> then);
  void LetOutboundLinger();
  void Track(int tries);
  void SendRounds(migration::BulkLink& link);
  void ReportPreCopyDone(const Status& status);
  void Stream(migration::BulkLink& link);
  void OnSent(const Result<migration::SendResult>& sent);

  AwayProcess& process_;
  Hooks hooks_;
  Route route_ = Route::kHome;
  std::unique_ptr<migration::BulkClient> outbound_;
  migration::SendResult sent_;
  std::uint64_t move_ = 0;  // id of the migration being pre-copied
  std::shared_ptr<memory::PreCopySender> pre_copy_;
  // The bulk connection to home that pre-copy uses. Home may assign another one
  // meanwhile.
  std::shared_ptr<migration::BulkLink> pre_copy_link_;
  Timer timer_;  // runs until a thread has stopped to start dirty tracking
  std::unique_ptr<migration::BulkClient> lingering_;
  Timer linger_timer_;
};

}  // namespace ssi

#endif  // SSI_REMOTE_GUEST_SOURCE_H_
