#include "fs/order/fences.h"

#include <sys/syscall.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "fs/order/call_effects.h"
#include "fs/order/channels.h"
#include "proto/order_frames.h"

namespace ssi {

// ---- fences -----------------------------------------------------------------

void Fences::Await(HostPid thread, int nr, Then then) {
  parts_.ring.Empty();
  sent_.push_back({parts_.order.BeginFence(), thread, std::move(then)});
  parts_.guest.Send(proto::session::kFence, static_cast<std::uint64_t>(nr),
                    {{}});
  parts_.loop.Expect();
}

void Fences::OnReply(AccessOrder::Cache cache) {
  if (sent_.empty()) {
    return;
  }
  parts_.loop.EventArrived();
  const Sent sent = std::move(sent_.front());
  sent_.pop_front();
  parts_.order.EndFence(sent.fence, cache);
  if (parts_.guest.HasThread(sent.thread)) {
    sent.then(cache);
  }
}

// ---- calls ------------------------------------------------------------------

bool Fences::HasChannels() const {
  return std::ranges::any_of(parts_.directories, IsChannel);
}

void Fences::SetSuspended(bool is_suspended) {
  is_suspended_ = is_suspended;
  Update();
}

bool Fences::MayAcquire() {
  return !parts_.order.untrapped().reads_cache ||
         !TrapFds({.reads_cache = true});
}

void Fences::OnAcquired() {
  parts_.order.OnAcquired();
  TellSharers();
}

void Fences::BeginAcquire(HostPid thread) {
  acquiring_.insert(thread);
  Update();
}

void Fences::OnThreadSeen(HostPid thread) {
  if (acquiring_.erase(thread) != 0) {
    Update();
  }
}

// Only bursts count: a log line now and then must not cost a static program
// its native access to other files.
bool Fences::CountWait(AccessEffects cause) {
  constexpr std::chrono::milliseconds kLongestGap{100};
  constexpr int kMaxPatience = 256;
  const auto now = std::chrono::steady_clock::now();
  waits_ = now - std::exchange(last_wait_, now) < kLongestGap ? waits_ + 1 : 1;
  if (waits_ < patience_) {
    return false;
  }
  const int waits = std::exchange(waits_, 0);
  patience_ = std::min(2 * patience_, kMaxPatience);
  if (sharers_ && !is_exposed_ && (cause.releases || sharers_->has_acquired)) {
    parts_.guest.OnSlowedByMemory(waits);
  } else if (of_shared_memory_.acquires) {
    parts_.guest.OnSlowedByMemory(0);  // it may have been unmapped
  }
  if (cause.acquires && of_mapped_files_.acquires) {
    parts_.guest.ReleaseUnmappedData();
  }
  return TrapFds(cause) || (cause.acquires && !acquiring_.empty());
}

// Has the filter trap the fds with these effects. Returns false if none is
// left.
bool Fences::TrapFds(AccessEffects effects) {
  std::vector<int> fds;
  for (const auto& [fd, possible] : let_through_) {
    if ((possible | effects) == possible) {
      fds.push_back(fd);
    }
  }
  (void)parts_.table.StopFilter(fds);
  return !fds.empty();
}

// ---- sources of untrapped accesses ------------------------------------------

void Fences::OnLetThrough(std::span<const int> fds) {
  for (const int fd : fds) {
    const AccessEffects possible = PossibleEffects(parts_.table, fd);
    if (possible != AccessEffects()) {
      let_through_[fd] = possible;
    }
  }
  Update();
}

// Software does not count: its changes are seen late in any case.
void Fences::OnMappingsChanged() {
  of_mapped_files_.acquires = std::ranges::any_of(
      parts_.guest.mapped_files(), [this](const MappedFile& file) {
        return file.check != FileCheck::kTimes && file.inode != 0 &&
               IsInChannel(parts_.directories, file.path);
      });
  Update();
}

void Fences::OnSharedMemory(AccessEffects mapped, bool is_owned_here) {
  of_shared_memory_ = mapped;
  if (is_owned_here || is_exposed_) {
    JoinSharers();
  } else {
    LeaveSharers();
  }
  Update();
  Drain();
}

// The threads are not stopped, so the fast path may be making an acquire.
void Fences::ExposeMemory() {
  if (!std::exchange(is_exposed_, true)) {
    JoinSharers();
    if (HasChannels()) {
      TellSharers();
    }
    Update();
  }
  Drain();
}

void Fences::OnVforkChild() {
  of_vfork_.releases = true;
  Update();
}

// A call that passed the filter earlier may still be in progress, until all
// threads have been seen. For a cached read that is harmless.
void Fences::OnThreadQuiescent() {
  const auto is_over = [this](const auto& entry) {
    return parts_.table.IsTraced(entry.first) &&
           (entry.second.reads_cache || parts_.guest.IsStill());
  };
  if (std::erase_if(let_through_, is_over) != 0) {
    Update();
  }
  Drain();
}

AccessEffects Fences::OwnUntrapped() const {
  AccessEffects all = of_mapped_files_ | of_shared_memory_ | of_vfork_ |
                      AccessEffects{.acquires = !acquiring_.empty()};
  for (const auto& [fd, possible] : let_through_) {
    all = all | possible;
  }
  return all;
}

void Fences::Update() {
  if (sharers_ && OwnUntrapped().acquires) {
    TellSharers();
  }
  Publish();
}

void Fences::Publish() {
  AccessEffects all = OwnUntrapped();
  if (sharers_) {
    all = all |
          AccessEffects{.acquires = sharers_->has_acquired, .releases = true};
  }
  parts_.order.SetUntrapped(all);
  const bool traps =
      is_suspended_ || all.reads_cache || (sharers_ && !sharers_->has_acquired);
  parts_.order.SetAcquireMode(!HasChannels() ? AcquireMode::kIgnore
                              : traps        ? AcquireMode::kTrap
                                             : AcquireMode::kCount);
}

// ---- memory that this node owns ---------------------------------------------

void Fences::JoinSharers() {
  if (sharers_) {
    return;
  }
  auto& known = parts_.guest.sandbox().memory_sharers();
  sharers_ = known.lock();
  if (!sharers_) {
    known = sharers_ = std::make_shared<MemorySharers>();
  }
  sharers_->members.insert(this);
  sharing_ = Sharing::kDraining;
}

void Fences::LeaveSharers() {
  if (sharers_) {
    std::exchange(sharers_, nullptr)->members.erase(this);
    sharing_ = Sharing::kNone;
  }
}

void Fences::TellSharers() {
  if (sharers_ && !std::exchange(sharers_->has_acquired, true)) {
    std::ranges::for_each(sharers_->members, &Fences::Publish);
  }
}

// Completes the earlier writes and acquires, of which the memory could tell.
// The ring stays shut, since only a write-behind call opens it.
void Fences::Drain() {
  if (sharing_ != Sharing::kDraining || IsBusy() ||
      !(is_exposed_ || parts_.guest.IsStill()) || !parts_.ring.Shut()) {
    return;
  }
  parts_.ring.Empty();
  if (parts_.order.NeedsFence(
          {.reads_cache = !sharers_->has_acquired, .releases = true})) {
    Await(HostPid{}, SYS_msync, nullptr);
  } else {
    sharing_ = Sharing::kDrained;
  }
}

}  // namespace ssi
