#include "fs/fast_path/unwind.h"

#include <sys/syscall.h>

#include <array>
#include <atomic>
#include <cstring>

#include "process/memory/memory.h"
#include "supervisor/file_use.h"

extern "C" {
// handler_blob.S
extern const std::byte ssi_fast_path_code[];      // NOLINT: assembler names
extern const std::byte ssi_fast_path_code_end[];  // NOLINT
}

namespace ssi::fast_path {

namespace {

// No register points to the frame, so this scans the stack for Frame::self.
std::optional<std::uint64_t> FindFrame(HostPid thread, std::uint64_t sp) {
  std::array<std::uint64_t, 256> words{};
  const std::size_t size = ReadMemoryPrefix(
      thread, RemoteAddr{sp}, std::as_writable_bytes(std::span(words)));
  for (std::size_t i = 0; i < size / sizeof words[0]; ++i) {
    const std::uint64_t frame = sp + i * sizeof words[0] - SSI_FRAME_SELF;
    if (words.at(i) == ~frame) {
      return frame;
    }
  }
  return std::nullopt;
}

Registers Before(user_regs_struct raw, const Frame& frame, std::uint64_t at) {
  raw.rbx = frame.kept[0];
  raw.rbp = frame.kept[1];
  raw.r12 = frame.kept[2];
  raw.r13 = frame.kept[3];
  raw.r14 = frame.kept[4];
  raw.r15 = frame.kept[5];
  raw.rsp = at + SSI_FRAME_BELOW;
  raw.rip = raw.rcx = frame.call + 2;
  raw.r11 = raw.eflags;
  Registers registers(raw);
  registers.SetArgs(std::to_array(frame.args));
  return registers;
}

// Completes the handler's bookkeeping after its side effect. Returns false if
// the call has not taken effect.
bool Finish(const Frame& frame, Page& page) {
  using supervisor::FileUse;
  const FileUse use = supervisor::FileCallOf(static_cast<int>(frame.number),
                                             std::to_array(frame.args))
                          .use;
  const bool opens = use == FileUse::kOpens || use == FileUse::kCopies;
  if (!opens && frame.number != SYS_close) {
    return frame.made >= 0;
  }
  const bool is_made =
      opens ? frame.made == static_cast<std::int64_t>(frame.marked)
            : frame.made != kNotExecuted;
  if (is_made && frame.marked < kFirstReservedFd) {
    page.fd_slots[frame.marked] = static_cast<FdSlot>(frame.mark);
  }
  return is_made;
}

}  // namespace

std::span<const std::byte> Code() {
  return {static_cast<const std::byte*>(ssi_fast_path_code),
          static_cast<const std::byte*>(ssi_fast_path_code_end)};
}

std::optional<Registers> Unwind(HostPid thread, const Registers& registers,
                                RemoteAddr code, Page* page) {
  CodeHead head{};
  std::memcpy(&head, Code().data(), sizeof head);
  const std::uint64_t offset = Raw(registers.ip()) - Raw(code);
  user_regs_struct raw = registers.raw();
  if (offset < head.framed || offset == head.unframed) {
    raw.rip = raw.rcx;
    return Registers(raw);
  }
  const auto at = offset < head.unframed ? std::optional<std::uint64_t>(raw.rsp)
                                         : FindFrame(thread, raw.rsp);
  auto frame = ReadObject<Frame>(thread, RemoteAddr{at.value_or(0)});
  if (!frame || page == nullptr) {
    return std::nullopt;
  }
  if ((offset == head.called || offset == head.stored) &&
      raw.rbx == *at + SSI_FRAME_MADE) {
    frame->made = registers.result();
  }
  (void)WriteObject(thread, RemoteAddr{*at + SSI_FRAME_SELF}, std::uint64_t{0});
  std::uint64_t holder = *at;
  std::atomic_ref(page->ring.holder)
      .compare_exchange_strong(holder, Ring::kIdle);
  Registers out = Before(raw, *frame, *at);
  if (Finish(*frame, *page)) {
    if (page->order.acquire_mode != AcquireMode::kIgnore) {
      ++std::atomic_ref(page->order.acquires);  // it may not be counted yet
    }
    // Never leave a restart code: the kernel would then execute whatever call
    // the untrusted frame names.
    out.SetInterrupted(frame->number, frame->made);
    if (frame->made < 0) {
      out.FinishCall(frame->made);
    }
  } else {
    out.RewindCall(frame->number);
  }
  return out;
}

}  // namespace ssi::fast_path
