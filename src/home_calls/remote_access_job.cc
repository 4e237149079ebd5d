#include "home_calls/remote_access_job.h"

#include <cstring>
#include <utility>

#include "process/tracing/agent_site.h"

namespace ssi {

namespace {

constexpr std::uint64_t kFirstSlot = 512;  // after the agent's own code

}  // namespace

bool RemoteAccessJob::Begin(const RemoteAccess& remote_access, Done done) {
  const std::size_t length = LengthOfRemoteAccess(remote_access.code);
  if (done_ || length == 0) {
    return false;
  }
  constexpr std::uint8_t kReturn = 0xc3;
  remote_access_ = {WithSafeFlags(remote_access.state), remote_access.code};
  remote_access_.code.at(length) = kReturn;
  length_ = length;
  done_ = std::move(done);
  return true;
}

std::size_t RemoteAccessJob::Prepare(AgentWindow& window) {
  const std::uint64_t index =
      (Raw(window.remote()) - Raw(agent_code_) - kAgentCodeSize) / kWindowSize;
  const std::uint64_t offset = kFirstSlot + index * sizeof remote_access_.code;
  if (!memory_) {
    if (auto opened = MemoryFile::Open(thread_)) {
      memory_ = *std::move(opened);
    }
  }
  const RemoteAddr slot = agent_code_ + offset;
  if (offset >= kAgentCodeSize || AgentCode().size() > kFirstSlot || !memory_ ||
      !memory_->Write(slot, std::as_bytes(std::span(remote_access_.code)))) {
    return 0;
  }
  slot_ = slot;
  std::memcpy(window.data().data(), &remote_access_.state,
              sizeof remote_access_.state);
  std::memcpy(window.data().data() + sizeof remote_access_.state, &slot,
              sizeof slot);
  window.calls()[0] = {kAgentRunsInstruction, {}, 0};
  return 1;
}

std::optional<Registers> RemoteAccessJob::Skip(Registers registers) {
  if (registers.ip() != slot_) {
    return std::nullopt;
  }
  registers.set_ip(*std::exchange(slot_, std::nullopt) + length_);
  return registers;
}

void RemoteAccessJob::Finished(AgentWindow& window) {
  RemoteAccess::State state;
  std::memcpy(&state, window.data().data(), sizeof state);
  const bool is_made = std::exchange(slot_, std::nullopt).has_value();
  std::exchange(done_, nullptr)(is_made ? std::optional(state) : std::nullopt);
}

}  // namespace ssi
