// What the parts of the recorder share while they write one segment.
#ifndef SSI_CHECKPOINT_UNDO_RECORD_RECORDING_H_
#define SSI_CHECKPOINT_UNDO_RECORD_RECORDING_H_

#include "checkpoint/undo/log/displaced_files.h"
#include "checkpoint/undo/record/close_watcher.h"
#include "checkpoint/undo/record/outside_effects.h"
#include "checkpoint/undo/record/pending_repeats.h"

namespace ssi::undo {

struct Recording {
  // The recorder's parts that outlast a segment.
  struct Lasting {
    const JobPaths& paths;
    CloseWatcher& closes;
    PendingRepeats& repeats;
    OutsideEffects& effects;
    DisplacedFiles& displaced;
  };

  Recording(SegmentWriter writer, std::uint64_t save_limit,
            const Lasting& lasting)
      : log(std::move(writer)),
        files(log),
        contents(log, save_limit),
        paths(lasting.paths),
        closes(lasting.closes),
        repeats(lasting.repeats),
        effects(lasting.effects),
        displaced(lasting.displaced) {}

  // Returns an uncovered place if that fails, which leaves the log incomplete.
  Place Resolve(HostPid thread, const FileName& name) {
    auto place = paths.Resolve(thread, name);
    if (!place) {
      log.MarkIncomplete(place.error().message);
    }
    return std::move(place).value_or(Place());
  }
  // Returns false if it must be called again.
  bool SaveAll(TrackedFile& file, const std::string& access) {
    return contents.Save(file.old, {0, file.old.size}, access, file.path);
  }

  SegmentWriter log;
  TrackedFiles files;
  ContentSaver contents;
  const JobPaths& paths;
  CloseWatcher& closes;
  PendingRepeats& repeats;
  OutsideEffects& effects;
  DisplacedFiles& displaced;
  std::uint64_t last_call = 0;
};

// The decision about a trapped call.
struct Handling {
  using CallResult = std::optional<std::int64_t>;
  using After = std::function<WatchedFds(CallResult)>;
  using Action = FileChangeObserver::Verdict::Action;

  static Handling Defer() { return {{Action::kDefer}}; }
  static Handling Follow(After after) {
    return {{Action::kFollow}, std::move(after)};
  }

  FileChangeObserver::Verdict verdict{};
  After after{};
};

// Calls that must not overlap wait at most this long for one that blocks.
inline constexpr Nanos kMaxCallWait = std::chrono::seconds(2);

}  // namespace ssi::undo

#endif  // SSI_CHECKPOINT_UNDO_RECORD_RECORDING_H_
