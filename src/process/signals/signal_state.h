// A pure model of the kernel's signal actions and masks (sigaction(2),
// sigprocmask(2)). The home and guest supervisors each maintain one for a
// migrated process. A property test checks it against the kernel.
#ifndef SSI_PROCESS_SIGNALS_SIGNAL_STATE_H_
#define SSI_PROCESS_SIGNALS_SIGNAL_STATE_H_

#include <signal.h>

#include <array>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "process/kernel.h"

namespace ssi {

using SignalActions = std::array<KernelSigaction, kSignalCount>;

// What the kernel does with a signal whose action is SIG_DFL (signal(7)).
enum class DefaultAction : std::uint8_t {
  kTerminate,
  kIgnore,
  kStop,
  kContinue
};
DefaultAction DefaultActionOf(int signal);

// Returns true if the signal was sent by tgkill(2) and so is in a thread's
// queue, which the kernel drains before the process's.
bool IsThreadDirected(const siginfo_t& info);

// The signals that no mask can block.
constexpr std::uint64_t kNeverBlocked = SignalBit(SIGKILL) | SignalBit(SIGSTOP);

// Returns a thread's mask after rt_sigprocmask(how, set), or nullopt if the
// kernel would return EINVAL.
std::optional<std::uint64_t> MaskAfter(std::uint64_t mask, int how,
                                       std::uint64_t set);

// The signal actions of a process, and their effect on a thread's mask.
//
// The kernel of the node where the process runs is authoritative. This copy
// lets a supervisor decide about a signal without querying it.
class SignalState {
 public:
  SignalState() = default;
  explicit SignalState(const SignalActions& actions) : actions_(actions) {}

  [[nodiscard]] const SignalActions& actions() const { return actions_; }

  // Discarded when it arrives unblocked: SIG_IGN, or SIG_DFL and the default
  // is to ignore it.
  [[nodiscard]] bool Ignored(int signal) const;
  // Stops the process: SIGSTOP, or a terminal stop signal with SIG_DFL.
  [[nodiscard]] bool Stops(int signal) const;
  [[nodiscard]] bool HasHandler(int signal) const;

  // Applies rt_sigaction(signal, action). Returns false if the kernel would
  // return EINVAL.
  bool SetAction(int signal, const KernelSigaction& action);
  // Resets handled signals to their default action, like CLONE_CLEAR_SIGHAND.
  void ResetHandlers();
  // Models entry into the handler of `signal`: applies SA_RESETHAND and returns
  // the thread's new mask, according to SA_NODEFER and sa_mask. `under` is the
  // mask at delivery, which may be a syscall's temporary mask.
  std::uint64_t EnterHandler(int signal, std::uint64_t under);

 private:
  [[nodiscard]] const KernelSigaction& action(int signal) const {
    return actions_.at(static_cast<std::size_t>(signal - 1));
  }

  SignalActions actions_{};
};

// A thread's view: the actions of its process and its own mask.
struct ThreadSignals {
  SignalState& process;
  std::uint64_t mask = 0;
};

}  // namespace ssi

#endif  // SSI_PROCESS_SIGNALS_SIGNAL_STATE_H_
