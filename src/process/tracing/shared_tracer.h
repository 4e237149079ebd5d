// A thread has only one tracer. While a job is traced
// (supervisor/tracer/call_tracer.h), Tracee therefore borrows its threads:
// Seize() and Detach() only change who gets a thread's stops. This is the
// interface between the two.
#ifndef SSI_PROCESS_TRACING_SHARED_TRACER_H_
#define SSI_PROCESS_TRACING_SHARED_TRACER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "base/clock.h"
#include "base/ids.h"
#include "base/result.h"
#include "process/tracing/registers.h"
#include "process/tracing/wait_status.h"

namespace ssi {

// Threads: the tracing thread, except Exists().
class SharedTracer {
 public:
  struct SeenWait {
    std::uint64_t nr = 0;
    CallArgs args{};
    Nanos since{};            // on CLOCK_MONOTONIC; never too early
    bool is_trapped = false;  // and so `since` is exact
  };

  // Null on other threads, and while the tracer itself uses Tracee.
  static SharedTracer* Current();
  static bool Exists();

  SharedTracer(const SharedTracer&) = delete;
  SharedTracer& operator=(const SharedTracer&) = delete;
  virtual ~SharedTracer();

  // Handles pending stops. Code that waits for the job outside the event loop
  // must call it.
  virtual void Poll() = 0;

  // If not, it has installed no filters, and a borrower gets a thread for good.
  [[nodiscard]] virtual bool TracesWholeJob() const = 0;

  // ---- for Tracee ----
  // Returns nullopt if the ptrace request goes to the kernel unchanged.
  virtual std::optional<Status> Request(int request, HostPid thread,
                                        std::uint64_t data) = 0;
  // Returns false if the thread is not lent, and so counts as untraced.
  virtual bool BeginWait(HostPid thread) = 0;
  // Returns true if the stop was not for the borrower, and has been handled.
  virtual bool Intercept(HostPid thread, const Stop& stop) = 0;

  // ---- for those who read /proc ----
  // Whether the thread is traced and not lent.
  [[nodiscard]] virtual bool Holds(HostPid thread) const = 0;
  // The signal of such a thread's group-stop, or 0.
  virtual int StopSignalOf(HostPid thread) = 0;
  // The voluntary context switches that tracing has added.
  [[nodiscard]] virtual std::uint64_t AddedSleeps(HostPid thread) const = 0;
  // Its last timed wait that was trapped, or that tracing has interrupted.
  [[nodiscard]] virtual std::optional<SeenWait> LastWaitOf(
      HostPid thread) const = 0;
  // Whether the program has installed a seccomp filter.
  [[nodiscard]] virtual bool HasOwnFilter(HostPid thread) const = 0;

  // Detaches from the stopped `processes` for the duration of `action`. They
  // must not run meanwhile, since trapped calls would fail with ENOSYS.
  virtual Status WithoutTracing(std::span<const HostPid> processes,
                                const std::function<Status()>& action) = 0;

 protected:
  SharedTracer();

  // While in scope, Tracee calls the kernel directly.
  class DirectAccess {
   public:
    DirectAccess();
    ~DirectAccess();
    DirectAccess(const DirectAccess&) = delete;
    DirectAccess& operator=(const DirectAccess&) = delete;

   private:
    SharedTracer* saved_;
  };
};

// These work with and without a shared tracer.
void PollSharedTracer();
bool IsHeldBySharedTracer(HostPid thread);
// Whether a signal has stopped the thread. /proc shows a traced one only as
// being in some ptrace stop.
bool IsGroupStopped(HostPid thread);

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_SHARED_TRACER_H_
