#include "remote/guest/guest_task.h"

namespace ssi {

GuestTask::GuestTask(Parts parts)
    : tid(parts.tid),
      thread(parts.thread),
      signalled(parts.process, thread),
      signals{parts.signals, parts.mask},
      forwarder(std::move(parts.forwarder)),
      sleeper(parts.forwarder.loop, parts.forwarder.clock, here()),
      away_signals({tid, signalled, signals}, std::move(parts.signal_hooks)),
      calls({thread, forwarder, sleeper, away_signals, signals, parts.followed,
             parts.forwarder.loop, parts.forwarder.clock, parts.process, here(),
             tid, parts.realtime, parts.plain, parts.files, parts.shared_areas},
            std::move(parts.call_hooks)) {}

}  // namespace ssi
