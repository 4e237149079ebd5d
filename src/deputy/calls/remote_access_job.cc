#include "deputy/calls/remote_access_job.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "process/cpu/vector_registers.h"
#include "process/tracing/agent_site.h"

namespace ssi {

namespace {

constexpr std::uint64_t kFirstSlot = 512;  // after the agent's own code

// The start of the window's data, as agent_code.S expects it. Operands follow.
struct InstructionFrame {
  RemoteAccess::State state;
  RemoteAddr instruction{};
  std::uint64_t return_address = 0;
  std::uint64_t vector_components = 0;
  std::array<std::uint64_t, 5> padding{};  // XSAVE needs an alignment of 64
};
static_assert(sizeof(InstructionFrame) == 192);

}  // namespace

bool RemoteAccessJob::Begin(std::span<const std::byte> request, Done done) {
  if (done_ || request.size() < sizeof remote_access_) {
    return false;
  }
  std::memcpy(&remote_access_, request.data(), sizeof remote_access_);
  const auto instruction = DecodeRemoteAccess(remote_access_.code);
  if (!instruction || (instruction->element != 0 &&
                       StringSize(*instruction, remote_access_.state) == 0)) {
    return false;
  }
  constexpr std::uint8_t kReturn = 0xc3;
  instruction_ = *instruction;
  remote_access_.code.at(instruction_.length) = kReturn;
  request = request.subspan(sizeof remote_access_);
  operands_.assign(request.begin(), request.end());
  done_ = std::move(done);
  return true;
}

bool RemoteAccessJob::PlaceOperands(std::span<std::byte> area) const {
  if (instruction_.kind == RemoteInstruction::Kind::kVector) {
    std::ranges::fill(area.first(VectorAreaSize()), std::byte{});
    return WriteVectorRegisters(operands_, area);
  }
  if (operands_.size() != StringSize(instruction_, remote_access_.state)) {
    return operands_.empty();
  }
  std::ranges::copy(operands_, area.begin());
  return true;
}

std::size_t RemoteAccessJob::PrivatePointer() const {
  return operands_.empty() ? RemoteAccess::State::kRdi
                           : RemoteAccess::State::kRsi;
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
      !PlaceOperands(window.data().subspan(sizeof(InstructionFrame))) ||
      !memory_->Write(slot, std::as_bytes(std::span(remote_access_.code)))) {
    return 0;
  }
  slot_ = slot;
  InstructionFrame frame{WithSafeFlags(remote_access_.state), slot};
  if (instruction_.kind == RemoteInstruction::Kind::kVector) {
    frame.vector_components = VectorComponents();
  } else if (instruction_.kind == RemoteInstruction::Kind::kCopy) {
    frame.state.general.at(PrivatePointer()) =
        Raw(window.remote_data()) + sizeof frame;
  }
  std::memcpy(window.data().data(), &frame, sizeof frame);
  window.calls()[0] = {kAgentRunsInstruction, {}, 0};
  return 1;
}

std::optional<Registers> RemoteAccessJob::Skip(Registers registers) {
  if (registers.ip() != slot_) {
    return std::nullopt;
  }
  registers.set_ip(*std::exchange(slot_, std::nullopt) + instruction_.length);
  return registers;
}

void RemoteAccessJob::Finished(AgentWindow& window) {
  RemoteAccess::State state;
  std::memcpy(&state, window.data().data(), sizeof state);
  const auto area = window.data().subspan(sizeof(InstructionFrame));
  const Done done = std::exchange(done_, nullptr);
  if (!std::exchange(slot_, std::nullopt)) {
    done(std::nullopt, {});
  } else if (instruction_.kind == RemoteInstruction::Kind::kVector) {
    done(state, ReadVectorRegisters(area));
  } else if (instruction_.kind == RemoteInstruction::Kind::kCopy) {
    const std::size_t size = StringSize(instruction_, remote_access_.state);
    state.general.at(PrivatePointer()) =
        remote_access_.state.general.at(PrivatePointer()) + size;
    done(state, area.first(operands_.empty() ? size : 0));
  } else {
    done(state, {});
  }
}

}  // namespace ssi
