// A fake guest thread that models signal delivery and records what its handlers
// receive. Used by away_signals_test.cc and both_ends_test.cc.
#ifndef SSI_TEST_UNIT_REMOTE_FAKE_GUEST_H_
#define SSI_TEST_UNIT_REMOTE_FAKE_GUEST_H_

#include <signal.h>

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "remote/calls/away_signals.h"
#include "remote/calls/signalled_guest.h"

namespace ssi::test {

class FakeGuest final : public SignalledGuest {
 public:
  using Place = GuestThread::Place;

  // One invocation of a handler.
  struct Handled {
    int signal = 0;
    int value = 0;
    std::uint64_t mask = 0;   // while it runs
    std::uint64_t after = 0;  // that it restores
    bool operator==(const Handled&) const = default;
  };

  // ---- test controls ----
  void Notify() { place_ = Place::kNotified; }
  // The call that it waits in is answered.
  void Answer() { place_ = Place::kRunning; }
  void ReturnFromHandler() {
    mask = frames.back();
    frames.pop_back();
  }
  // Another process on this node sends the signal.
  void SendFromHere(int signal) { pending_[signal] = SI_USER; }
  // The kernel discards the pending signal.
  void Lose(int signal) { pending_.erase(signal); }
  // Processes events until none is left.
  void Run(AwaySignals& signals) {
    while (Step(signals)) {
    }
  }
  std::uint64_t mask = 0;
  std::vector<Handled> handled;
  std::vector<std::uint64_t> frames;    // saved masks of running handlers
  std::map<int, std::uint64_t> blocks;  // sa_mask
  std::vector<int> by_default;          // delivered without a handler
  bool kept = false;                    // in a stop that only home can end

  // ---- as SignalledGuest ----
  [[nodiscard]] Place place() const override { return place_; }
  [[nodiscard]] bool IsPausedForOwner() const override { return false; }
  [[nodiscard]] std::optional<SignalQueues> Queues() const override {
    SignalQueues queues;
    queues.blocked = mask;
    for (const auto& [signal, code] : pending_) {
      queues.pending |= SignalBit(signal);
    }
    return queues;
  }
  void RequestStop() override { stop_requested_ = place_ != Place::kStopped; }
  void Send(int signal) override { pending_[signal] = SI_TKILL; }
  [[nodiscard]] std::optional<std::uint64_t> Mask() const override {
    return mask;
  }
  void SetMask(std::uint64_t changed) override { mask = changed; }
  [[nodiscard]] std::optional<siginfo_t> Info() const override { return info_; }
  void SetInfo(const siginfo_t& info) override { info_ = info; }
  void RunToSignal() override { place_ = Place::kRunning; }
  void LeaveStop(int signal) override {
    place_ = Place::kRunning;
    if (signal == 0) {
      return;
    }
    auto handler = blocks.find(signal);
    if (handler == blocks.end()) {
      by_default.push_back(signal);
      return;
    }
    std::uint64_t after = mask;
    mask |= SignalBit(signal) | handler->second;
    handled.push_back({signal, info_.si_value.sival_int, mask, after});
    frames.push_back(after);
  }
  void StepInto(int signal) override {
    LeaveStop(signal);
    stepped_ = true;
  }
  void SetMaskAfterHandler(std::uint64_t after) override {
    handled.back().after = after;
    frames.back() = after;
  }

 private:
  bool Step(AwaySignals& signals) {
    if (place_ != Place::kRunning) {
      return false;
    }
    if (std::exchange(stepped_, false)) {
      place_ = Place::kStopped;
      return signals.OnDeliveryStop(SIGTRAP) == AwaySignals::Delivery::kDone;
    }
    if (std::exchange(stop_requested_, false)) {
      place_ = Place::kStopped;
      signals.OnThreadStopped();
      if (place_ == Place::kStopped) {
        LeaveStop(0);
      }
      return true;
    }
    for (const auto& [signal, code] : pending_) {
      if ((mask & SignalBit(signal)) == 0) {
        info_ = {};
        info_.si_signo = signal;
        info_.si_code = code;
        pending_.erase(signal);
        place_ = Place::kStopped;
        kept = signals.OnDeliveryStop(info_.si_signo) !=
               AwaySignals::Delivery::kDone;
        return true;
      }
    }
    return false;
  }

  Place place_ = Place::kRunning;
  bool stop_requested_ = false;
  bool stepped_ = false;
  std::map<int, int> pending_;  // signal number to si_code
  siginfo_t info_{};
};

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_REMOTE_FAKE_GUEST_H_
