#include "supervisor/waits/transfer_trampoline.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <vector>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/memory/vmas.h"
#include "process/procfs/fd_info.h"
#include "process/tracing/injector.h"
#include "supervisor/process_memory.h"
#include "supervisor/transfers.h"

namespace ssi {

namespace {

using supervisor::PartOfTransfer;

// Code cannot unmap itself, so a trampoline stays and is reused. A thread that
// is at the same stack pointer and call again has left the earlier one.
struct TrampolineHeader {
  std::array<char, 16> magic{"ssi transfer"};
  RemoteAddr sp{};
  RemoteAddr ip{};
  std::uint64_t size = 0;
  bool operator==(const TrampolineHeader&) const = default;
};

class TrampolineCode {
 public:
  TrampolineCode(const PendingCall& cut,
                 const std::vector<PartOfTransfer>& parts, RemoteAddr back) {
    // The exit comes first. rax is the last result, and rcx the count before
    // it.
    bytes_ += "\x48\x85\xc0\x79\x02";  // test %rax,%rax; jns .+4
    bytes_ += "\x31\xc0\x48\x01\xc8";  // xor %eax,%eax; add %rcx,%rax
    LoadArguments(cut.args);
    Load(kRcx, Raw(back));
    bytes_ += "\xff\xe1";  // jmp *%rcx
    std::uint64_t done = cut.done;
    for (const PartOfTransfer& part : parts) {
      LoadArguments(part.args);
      Load(kRax, static_cast<std::uint64_t>(part.nr));
      bytes_ += "\x0f\x05";  // syscall
      entry_ = entry_ == 0 ? bytes_.size() : entry_;
      Load(kRcx, done);
      JumpToExit("\x48\x39\xd0\x0f\x85");  // cmp %rdx,%rax; jne
      done += part.args[2];
    }
    JumpToExit("\xe9");  // jmp
  }

  [[nodiscard]] std::span<const std::byte> bytes() const {
    return std::as_bytes(std::span(bytes_));
  }
  // The offset just past the first `syscall`.
  [[nodiscard]] std::uint64_t entry() const { return entry_; }

 private:
  // Opcodes of movabs; for the arguments to rdi, rsi, rdx, r10, r8 and r9.
  static constexpr const char* kRax = "\x48\xb8";
  static constexpr const char* kRcx = "\x48\xb9";
  static constexpr std::array kArguments = {"\x48\xbf", "\x48\xbe", "\x48\xba",
                                            "\x49\xba", "\x49\xb8", "\x49\xb9"};

  void Load(const char* opcode, std::uint64_t value) {
    bytes_.append(opcode).append(reinterpret_cast<const char*>(&value),
                                 sizeof value);
  }
  void LoadArguments(const CallArgs& args) {
    for (std::size_t i = 0; i < args.size(); ++i) {
      Load(kArguments.at(i), args.at(i));
    }
  }
  void JumpToExit(const char* opcode) {
    bytes_ += opcode;
    const auto offset =
        -static_cast<std::int32_t>(bytes_.size() + sizeof(std::int32_t));
    bytes_.append(reinterpret_cast<const char*>(&offset), sizeof offset);
  }

  std::string bytes_;
  std::uint64_t entry_ = 0;
};

std::optional<RemoteAddr> FindTrampoline(HostPid thread,
                                         const std::vector<Vma>& areas,
                                         const TrampolineHeader& header) {
  // Adjacent trampolines merge into one mapping. A larger one is a compiler's.
  constexpr std::uint64_t kMaxSize = 4 << 20;
  for (const Vma& area : areas) {
    if (area.kind != Vma::Kind::kAnonymous ||
        area.prot != (PROT_READ | PROT_EXEC) ||
        area.end - area.start > kMaxSize) {
      continue;
    }
    for (std::uint64_t at = area.start; at + header.size <= area.end;
         at += kPageSize) {
      if (const auto found =
              ReadObject<TrampolineHeader>(thread, RemoteAddr{at});
          found && *found == header) {
        return RemoteAddr{at};
      }
    }
  }
  return std::nullopt;
}

Result<RemoteAddr> AllocateTrampoline(const Tracee& thread,
                                      const TrampolineHeader& header) {
  SSI_ASSIGN(const auto areas, ReadVmaRanges(thread.pid()));
  if (const auto found = FindTrampoline(thread.pid(), areas, header)) {
    return *found;
  }
  constexpr std::uint64_t kSyscallSize = 2;
  SSI_ASSIGN(auto calls, Injector::Begin(thread, RemoteAddr{Raw(header.ip) -
                                                            kSyscallSize}));
  auto mapped =
      calls.MustCall("mmap", SYS_mmap,
                     {0, header.size, PROT_READ | PROT_EXEC,
                      MAP_PRIVATE | MAP_ANONYMOUS, ~std::uint64_t{0}, 0});
  SSI_TRY(calls.End());
  SSI_TRY(mapped);
  return RemoteAddr{*mapped};
}

}  // namespace

Status ContinueInTrampoline(const Tracee& thread, const PendingCall& cut) {
  const auto parts = RemainingParts(thread.pid(), cut);
  if (parts.empty() || (parts[0].args[3] & MSG_DONTWAIT) != 0 ||
      (FdInfo::Read(thread.pid(), static_cast<int>(cut.args[0])).flags &
       O_NONBLOCK) != 0) {
    return {};
  }
  SSI_ASSIGN(Registers registers, thread.GetRegisters());
  const TrampolineCode code(cut, parts, registers.ip());
  const std::uint64_t pages =
      (sizeof(TrampolineHeader) + code.bytes().size()) / kPageSize + 1;
  const TrampolineHeader header{
      .sp = registers.sp(), .ip = registers.ip(), .size = pages * kPageSize};
  SSI_ASSIGN(const RemoteAddr at, AllocateTrampoline(thread, header));
  SSI_ASSIGN(const MemoryFile memory, MemoryFile::Open(thread.pid()));
  SSI_TRY(memory.Write(at, std::as_bytes(std::span(&header, 1))));
  SSI_TRY(memory.Write(at + sizeof header, code.bytes()));
  registers.set_ip(at + (sizeof header + code.entry()));
  registers.SetArgs(parts[0].args);
  registers.SetInterrupted(static_cast<std::uint64_t>(parts[0].nr),
                           kRestartSys);
  return thread.SetRegisters(registers);
}

}  // namespace ssi
