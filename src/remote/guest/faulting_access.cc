#include "remote/guest/faulting_access.h"

#include <cstring>
#include <utility>

#include "process/cpu/vector_registers.h"
#include "process/kernel.h"
#include "supervisor/process_memory.h"

namespace ssi {

namespace {

bool IsWhollyAtHome(const SharedMappings& areas, HostPid thread,
                    std::uint64_t begin, std::size_t size) {
  for (std::uint64_t at = 0; at < begin % kPageSize + size; at += kPageSize) {
    if (areas.At(thread, begin + at).bytes != SharedMappings::Bytes::kAtHome) {
      return false;
    }
  }
  return true;
}

}  // namespace

std::optional<FaultingAccess> FaultingAccess::Read(
    const Tracee& tracee, const Registers& registers,
    const SharedMappings& areas) {
  FaultingAccess access(tracee, registers);
  const std::span code(access.request_.code);
  const std::size_t size =
      ProcessMemory(tracee.pid())
          .Read(registers.ip(), std::as_writable_bytes(code));
  const auto instruction = DecodeRemoteAccess(code.first(size));
  if (!instruction) {
    return std::nullopt;
  }
  access.instruction_ = *instruction;
  const bool is_ready = access.kind() == RemoteInstruction::Kind::kGeneral ||
                        (access.kind() == RemoteInstruction::Kind::kVector
                             ? access.ReadVectors()
                             : access.ReadString(areas));
  return is_ready ? std::optional(std::move(access)) : std::nullopt;
}

bool FaultingAccess::ReadVectors() {
  auto area = tracee_.GetExtendedState();
  if (!area || area->size() < VectorAreaSize()) {
    return false;
  }
  extended_state_ = *std::move(area);
  const VectorRegisters registers = ReadVectorRegisters(extended_state_);
  operands_.assign(registers.begin(), registers.end());
  return true;
}

// Memory that is at home cannot be read or written here, so a copy with both
// ends there fails before it has any effect on that memory.
bool FaultingAccess::ReadString(const SharedMappings& areas) {
  constexpr std::uint64_t kDirectionFlag = 0x400;
  const user_regs_struct& raw = before_.raw();
  const std::size_t size = StringSize(instruction_, request_.state);
  const bool copies = kind() == RemoteInstruction::Kind::kCopy;
  if (size == 0 || (raw.eflags & kDirectionFlag) != 0) {
    return false;
  }
  if (!IsWhollyAtHome(areas, tracee_.pid(), raw.rdi, size)) {
    return copies && IsWhollyAtHome(areas, tracee_.pid(), raw.rsi, size);
  }
  operands_.resize(copies ? size : 0);
  return !copies ||
         ProcessMemory(tracee_.pid()).Read(RemoteAddr{raw.rsi}, operands_) ==
             size;
}

bool FaultingAccess::WriteResults(std::span<const std::byte> results) {
  if (kind() == RemoteInstruction::Kind::kVector) {
    return WriteVectorRegisters(results, extended_state_) &&
           tracee_.SetExtendedState(extended_state_).has_value();
  }
  if (kind() == RemoteInstruction::Kind::kCopy && operands_.empty()) {
    return results.size() == StringSize(instruction_, request_.state) &&
           ProcessMemory(tracee_.pid())
                   .Write(RemoteAddr{before_.raw().rdi}, results) ==
               results.size();
  }
  return true;
}

bool FaultingAccess::Complete(std::span<const std::byte> reply) {
  RemoteAccess::State state;
  if (reply.size() < sizeof state ||
      !WriteResults(reply.subspan(sizeof state))) {
    return false;
  }
  std::memcpy(&state, reply.data(), sizeof state);
  (void)tracee_.SetRegisters(
      AfterRemoteAccess(before_, state, instruction_.length));
  return true;
}

}  // namespace ssi
