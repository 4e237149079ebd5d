// The leases under which a batch uses its journals (process/owner_lease.h).
#ifndef SSI_TASKS_BATCH_JOURNAL_JOURNAL_LEASES_H_
#define SSI_TASKS_BATCH_JOURNAL_JOURNAL_LEASES_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "process/owner_lease.h"

namespace ssi::batch {

// Owner:   Ledger.
// Threads: event loop thread only.
// Errors:  where no lease can be written, no journal can either, and the batch
// runs without both.
class JournalLeases {
 public:
  using Say = std::function<void(const std::string&)>;

  // Direct tasks are taken over where they run. The lines of a frozen plain
  // batch would run twice, so a plain batch also respects the owner's flock.
  JournalLeases(bool is_direct, Say say)
      : is_direct_(is_direct), say_(std::move(say)) {}

  // Call before opening the journal, or its `list` of failed lines. Fails if
  // the owner lives: with kRetry on this host, and with kDenied on another.
  Status Acquire(const std::string& journal, const std::string& list = "");
  void Release(const std::string& journal) { leases_.erase(journal); }
  // Exits if a lease is lost, and leaves all as a crash would.
  void ExitIfLost();

 private:
  bool is_direct_;
  Say say_;
  std::map<std::string, std::unique_ptr<OwnerLease>> leases_;
};

}  // namespace ssi::batch

#endif  // SSI_TASKS_BATCH_JOURNAL_JOURNAL_LEASES_H_
