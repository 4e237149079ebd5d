// The migration protocol, a two-phase commit that home coordinates, and its
// messages. The state machines of the three roles exchange them; move_wire.h
// serializes them.
//
//        HOME                       SOURCE                      TARGET
//         | ASK ----------------------------------------------> |
//         | <------------------------------- ACCEPT (or REFUSE) |
//         | (start pre-copy) ------> | == large memory (bulk) > |
//         | FREEZE ----------------> |                          |
//         |                freeze, cancel home calls            |
//         |                          | ===== image (bulk) ====> |
//         | <------------------ HELD |                       rebuild
//         | <-------------------------------------------- READY |
//   checksums equal?                 |                          |
//   record the location              |                          |
//         | GO -----------------------------------------------> |
//         |                          |                        start
//         | <------------------------------------------ RUNNING |
//         | DESTROY ---------------> |                          |
//
// On any failure before GO, the source resumes the process and the target
// discards its copy.
// * The source may abort on its own only before HELD. It sends RESUMED, and
//   never HELD afterwards. After HELD only home's ABORT resumes the process.
// * The target may abort on its own until GO reaches it. It sends FAILED, and
//   never starts the process afterwards.
// * Home aborts by sending ABORT to both. It never does so after GO.
// After GO the process runs only at the target, or is reported as lost.
//
// Home may be the source (a departure) or the target (a return). The two roles
// then exchange the same messages over an in-process queue.
//
// A broken link stays broken for the rest of the migration:
// * Home - source, before HELD arrived: GO can never be sent. The source keeps
//   the process frozen until its watchdog kills it. Home reports the loss after
//   the grace period, which outlasts the watchdog.
// * Home - source, after HELD arrived: the source cannot resume without home,
//   so home proceeds to GO, which saves the process. The watchdog destroys the
//   source's copy.
// * Home - target, before GO: ABORT to the source; the target discards.
// * Home - target, after GO: home cannot know whether GO arrived. The source
//   never resumes; home reports the loss after the grace period.
// * Source - target: the image arrives incomplete, so one of the two fails.
// If home dies, neither GO nor ABORT is sent, and the watchdogs kill the remote
// copies.
#ifndef SSI_MIGRATION_MESSAGES_H_
#define SSI_MIGRATION_MESSAGES_H_

#include <cstdint>
#include <string>
#include <variant>

#include "base/ids.h"

namespace ssi::migration {

enum class Role : std::uint8_t { kHome, kSource, kTarget };

// Whether home is in the same process as a source or target.
enum class HomeIs : std::uint8_t { kHere, kElsewhere };

// Checksum of the whole image, computed by both source and target.
enum class Checksum : std::uint64_t {};
constexpr std::uint64_t Raw(Checksum sum) {
  return static_cast<std::uint64_t>(sum);
}

// The fate of the process at the end of a migration.
enum class Outcome : std::uint8_t {
  kMoved,   // runs at the target
  kStayed,  // remains at the source; the reason says why
  kLost,    // no copy is left: the job exits with the reason and status 125
  kEnded,   // exited or was killed; the exit is reported as usual
};

// Home to target: requests admission of the process. Nothing changes yet.
struct Ask {
  MoveId move{};
  std::string version;     // of ssi and of the capture format; opaque here
  std::string features;    // home's CPU (process/cpu/cpu_table.h); opaque here
  std::uint64_t size = 0;  // bytes that will be sent, at most
  std::string reason;      // why it migrates, for the target's log
  bool operator==(const Ask&) const = default;
};

// Target to home: yes. `route` is where the source sends the image: address
// and one-time key; opaque here.
struct Accept {
  MoveId move{};
  std::string route;
  bool operator==(const Accept&) const = default;
};

// Target to home: no. Nothing has changed.
struct Refuse {
  MoveId move{};
  std::string reason;
  bool operator==(const Refuse&) const = default;
};

// Home to source: freeze the process and send its image via `route`.
struct Freeze {
  MoveId move{};
  std::string route;
  bool operator==(const Freeze&) const = default;
};

// Source to home: the image is sent; the copy stays frozen until ABORT or
// DESTROY or the watchdog, whatever else happens.
struct Held {
  MoveId move{};
  Checksum checksum{};
  bool operator==(const Held&) const = default;
};

// Source to home, only before HELD: the freeze or the transfer failed, and the
// process continues at the source. HELD will not follow.
struct Resumed {
  MoveId move{};
  std::string reason;
  bool operator==(const Resumed&) const = default;
};

// Source to home: the process died at the source during the migration.
struct Died {
  MoveId move{};
  std::string reason;
  bool operator==(const Died&) const = default;
};

// Target to home: the process is rebuilt and can be started at once.
struct Ready {
  MoveId move{};
  Checksum checksum{};
  bool operator==(const Ready&) const = default;
};

// Target to home: the process will not run here, and its copy is discarded.
struct Failed {
  MoveId move{};
  std::string reason;
  bool operator==(const Failed&) const = default;
};

// Home to target: start the process. From now on it runs only at the target.
struct Go {
  MoveId move{};
  bool operator==(const Go&) const = default;
};

// Target to home: the process is running. Sent before its first home call.
struct Running {
  MoveId move{};
  bool operator==(const Running&) const = default;
};

// Home to source or target, before GO: the migration is aborted. The source
// resumes the process; the target discards its copy.
struct Abort {
  MoveId move{};
  std::string reason;
  bool operator==(const Abort&) const = default;
};

// Home to source: destroy your copy, because the process runs at the target
// (kMoved), was lost after GO (kLost) or has exited (kEnded).
struct Destroy {
  MoveId move{};
  Outcome why = Outcome::kMoved;
  std::string reason;
  bool operator==(const Destroy&) const = default;
};

using Message = std::variant<Ask, Accept, Refuse, Freeze, Held, Resumed, Died,
                             Ready, Failed, Go, Running, Abort, Destroy>;

[[nodiscard]] MoveId MoveOf(const Message& message);
// The only role that may send this kind of message.
[[nodiscard]] Role SenderOf(const Message& message);

[[nodiscard]] const char* NameOf(Role role);
[[nodiscard]] const char* NameOf(Outcome outcome);
[[nodiscard]] const char* NameOf(const Message& message);
// Formats the message's name and main fields for logs.
[[nodiscard]] std::string Describe(const Message& message);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_MESSAGES_H_
