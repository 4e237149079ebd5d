// The agent is a small syscall server injected into a process, like CRIU's
// parasite code. It takes jobs (batches of syscalls) from a *window* of memory
// shared with the supervisor, executes them and stores the results; both sides
// signal with futex(2). Used by home_calls and call_runner.h.
//
// The same agent runs in the stand-in at home, where it executes the syscalls
// of the remote process, and in a process being rebuilt, where it executes the
// syscalls that restore it. Each thread has its own window.
#ifndef SSI_PROCESS_TRACING_AGENT_WINDOW_H_
#define SSI_PROCESS_TRACING_AGENT_WINDOW_H_

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

#include "base/ids.h"
#include "process/tracing/registers.h"

namespace ssi {

// One system call for the agent.
struct AgentCall {
  std::uint64_t number = 0;
  CallArgs args{};
  std::int64_t result = 0;
};
static_assert(sizeof(AgentCall) == 64);

// Pseudo syscall number that makes the agent execute one instruction. It must
// be the only entry of its job (deputy/calls/remote_access_job.h).
constexpr std::uint64_t kAgentRunsInstruction = ~std::uint64_t{1};

// The header of a window. agent_code.S hard-codes the offsets.
struct WindowHead {
  std::atomic<std::uint32_t> posted;  // futex: the newest job
  std::atomic<std::uint32_t> done;    // futex: the newest finished job
  std::atomic<std::uint32_t> armed;   // the waiter to wake: see Armed
  std::atomic<std::uint32_t> alarm;   // futex of the waiter thread
  std::uint32_t count;                // calls of the posted job
  std::uint32_t pad;
  std::uint64_t alarm_at;  // tracee address of the alarm futex to wake
  std::uint32_t rest[8];
};
static_assert(sizeof(WindowHead) == 64);

enum class Armed : std::uint32_t {
  kNobody = 0,
  kLoop = 1,    // WaitDone() sleeps on `done`
  kWaiter = 2,  // the waiter thread sleeps on the word at `alarm_at`
};

// The code, position independent, smaller than a page. Entered with rbx = the
// address of the window in that process; uses no stack and never returns.
std::span<const std::byte> AgentCode();

// Returns the offset of a thread's ip in the code while it executes a requested
// syscall, as opposed to the agent's own futex calls.
std::size_t AgentInCallOffset();

constexpr std::size_t kWindowSize = (std::size_t{1} << 20) + (64 << 10);
constexpr std::size_t kMaxBatch = 255;  // calls of one job
// The AgentCall array follows the header; the rest of the window holds data.
constexpr std::size_t kWindowDataOffset = 64 + kMaxBatch * sizeof(AgentCall);
static_assert(kWindowDataOffset == 16384);

// The supervisor's end of a window: a view of memory that its site has mapped.
//
// Owner:      the site (agent_site.h).
// Threads:    only one thread posts jobs.
// Invariants: at most one job at a time. The other end may be hostile or dead,
//             so values read from the window are untrusted.
class AgentWindow {
 public:
  // Wraps kWindowSize bytes at `base`, which the process sees at `remote`,
  // without touching them. `alarm` is the waiter thread's futex word, which the
  // process sees at `alarm_at`.
  AgentWindow(std::byte* base, RemoteAddr remote,
              std::atomic<std::uint32_t>& alarm, RemoteAddr alarm_at);
  // Returns the alarm word of a window, which its neighbours may share.
  static std::atomic<std::uint32_t>& AlarmOf(std::byte* base);

  // The area for syscall buffers, locally and as the process sees it.
  [[nodiscard]] std::span<std::byte> data() const {
    return {base_ + kWindowDataOffset, kWindowSize - kWindowDataOffset};
  }
  [[nodiscard]] RemoteAddr remote_data() const {
    return remote_ + kWindowDataOffset;
  }
  [[nodiscard]] RemoteAddr remote() const { return remote_; }
  // Replaces the pages of data() with fresh zero pages. The kernel may still
  // reference the old ones, for example in a pipe that they were spliced into.
  void RenewData() const;
  // Call after the process has remapped its end.
  void SetRemote(RemoteAddr address, RemoteAddr alarm_at);
  // Resets the window for the agent of another thread.
  void Clear();
  [[nodiscard]] std::span<AgentCall> calls() const {
    return {reinterpret_cast<AgentCall*>(base_ + sizeof(WindowHead)),
            kMaxBatch};
  }

  // Scratch memory at the end of calls(), which only a full batch uses. For
  // syscalls executed while the agent is in a small job.
  static constexpr std::size_t kSpareSize = 8 * sizeof(AgentCall);
  [[nodiscard]] RemoteAddr remote_spare() const {
    return remote_ + (kWindowDataOffset - kSpareSize);
  }

  // Hands the first `count` of calls() to the agent.
  void Post(std::size_t count);
  [[nodiscard]] bool Done() const;
  // Waits up to `limit` for the job; true when it is done.
  bool WaitDone(std::chrono::nanoseconds limit);
  // Asks the agent to wake the waiter thread when the job completes. Returns
  // false if it has already completed; the caller must then not wait.
  bool ArmWaiter();
  // For a thread stopped in the agent with a single-syscall job posted: returns
  // registers that complete the syscall with `result` without executing it, or
  // nullopt if it has already started. `code` is the agent's address.
  [[nodiscard]] std::optional<Registers> SkipCall(const Registers& registers,
                                                  RemoteAddr code,
                                                  std::int64_t result) const;
  // The futex word that the waiter thread sleeps on.
  [[nodiscard]] std::atomic<std::uint32_t>& alarm_word() const {
    return *alarm_;
  }

 private:
  [[nodiscard]] WindowHead* head() const {
    return reinterpret_cast<WindowHead*>(base_);
  }

  std::byte* base_;
  RemoteAddr remote_;
  std::atomic<std::uint32_t>* alarm_;
  RemoteAddr alarm_at_;
  std::uint32_t job_ = 0;
};

}  // namespace ssi

#endif  // SSI_PROCESS_TRACING_AGENT_WINDOW_H_
