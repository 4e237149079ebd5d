#include "process/tracing/abort_rseq.h"

#include "process/memory/memory.h"

namespace ssi {

namespace {

// uapi/linux/rseq.h: rseq_cs in struct rseq, and what it points to.
constexpr std::uint64_t kRseqCsOffset = 8;
struct RseqCriticalSection {
  std::uint32_t version;
  std::uint32_t flags;
  std::uint64_t start_ip;
  std::uint64_t post_commit_offset;
  std::uint64_t abort_ip;
};
static_assert(sizeof(RseqCriticalSection) == 32);

}  // namespace

Status AbortRseq(const Tracee& tracee, const RseqConfiguration& rseq,
                 Registers& registers) {
  if (rseq.area == 0) {
    return {};
  }
  const RemoteAddr pointer{rseq.area + kRseqCsOffset};
  SSI_ASSIGN(auto section_at, ReadObject<std::uint64_t>(tracee.pid(), pointer));
  if (section_at == 0) {
    return {};
  }
  auto section =
      ReadObject<RseqCriticalSection>(tracee.pid(), RemoteAddr{section_at});
  if (!section) {
    return {};  // the program's own bug; the kernel would send SIGSEGV
  }
  if (Raw(registers.ip()) - section->start_ip < section->post_commit_offset) {
    registers.set_ip(RemoteAddr{section->abort_ip});
    SSI_TRY(tracee.SetRegisters(registers));
  }
  return WriteObject<std::uint64_t>(tracee.pid(), pointer, 0);
}

}  // namespace ssi
