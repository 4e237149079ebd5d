#include "process/cpu/foreign_state.h"

#include <sys/auxv.h>
#include <ucontext.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <set>

#include "process/memory/memory.h"
#include "process/procfs/auxiliary_vector.h"
#include "process/signals/signal_frame.h"

#ifndef AT_MINSIGSTKSZ
#define AT_MINSIGSTKSZ 51  // NOLINT: the kernel's name, Linux 5.14
#endif

namespace ssi {

namespace {

constexpr std::uint64_t kAlignment = 64;  // of a frame's XSAVE area

std::uint64_t WordAt(std::span<const std::byte> bytes, std::size_t at) {
  std::uint64_t word = 0;
  std::memcpy(&word, bytes.data() + at, sizeof word);
  return word;
}

// A frame lies below the XSAVE area that its context points to: struct
// rt_sigframe plus up to 24 bytes of alignment (get_sigframe and
// align_sigframe, arch/x86/kernel/signal.c).
constexpr std::uint64_t kFrameSize =
    kFrameContext + kContextMask + sizeof(std::uint64_t) + sizeof(siginfo_t);
constexpr std::uint64_t kMaxFrameDistance = kFrameSize + 24;

// Returns the stack pointer saved in the frame whose XSAVE area is at `state`,
// or nullopt if there is no such frame.
std::optional<std::uint64_t> InterruptedStack(HostPid pid,
                                              std::uint64_t state) {
  std::vector<std::byte> below(kMaxFrameDistance);
  if (!ReadMemory(pid, RemoteAddr{state - kMaxFrameDistance}, below)) {
    return std::nullopt;
  }
  for (std::size_t at = 0; at <= kMaxFrameDistance - kFrameSize; at += 8) {
    auto context = std::span(below).subspan(at + kFrameContext);
    if (WordAt(context, kContextState) == state) {
      return WordAt(context, kContextSp);
    }
  }
  return std::nullopt;
}

// Scans stacks for signal frames. Reads in chunks that overlap by the maximum
// size of an XSAVE area.
class FrameSearch {
 public:
  FrameSearch(HostPid pid, const std::vector<ImageArea>& areas,
              const std::vector<MemoryRun>& contents)
      : pid_(pid), areas_(areas), contents_(contents) {}

  void From(std::uint64_t sp) {
    stacks_.push_back(sp);
    while (!stacks_.empty()) {
      std::uint64_t next = stacks_.back();
      stacks_.pop_back();
      ScanAbove(next);
    }
  }
  [[nodiscard]] const std::set<std::uint64_t>& found() const { return found_; }

 private:
  void ScanAbove(std::uint64_t sp) {
    auto area = std::ranges::find_if(areas_, [sp](const ImageArea& one) {
      return one.vma.start <= sp && sp < one.vma.end;
    });
    if (area == areas_.end()) {
      return;
    }
    // Everything above the lowest address so far has already been scanned.
    auto [looked, first] =
        scanned_from_.try_emplace(area->vma.start, area->vma.end);
    std::uint64_t end = looked->second;
    looked->second = std::min(end, sp);
    for (const auto& run : contents_) {
      std::uint64_t from = std::max(run.address, sp);
      std::uint64_t to = std::min(run.address + run.size, end);
      for (; from < to; from += kPiece) {
        ScanRange(from, std::min(to, from + kPiece), area->vma.end);
      }
    }
  }

  void ScanRange(std::uint64_t from, std::uint64_t to,
                 std::uint64_t stack_end) {
    std::uint64_t begin = (from + kAlignment - 1) / kAlignment * kAlignment;
    if (begin >= to) {
      return;
    }
    piece_.resize(std::min(to + kMaxXsaveSize, stack_end) - begin);
    piece_.resize(ReadMemoryPrefix(pid_, RemoteAddr{begin}, piece_));
    for (std::uint64_t at = 0; at < to - begin && at < piece_.size();
         at += kAlignment) {
      if (!IsFrameState(std::span<const std::byte>(piece_).subspan(at))) {
        continue;
      }
      if (auto stack = InterruptedStack(pid_, begin + at)) {
        found_.insert(begin + at);
        stacks_.push_back(*stack);
      }
    }
  }

  static constexpr std::uint64_t kPiece = std::uint64_t{1} << 20;
  HostPid pid_;
  const std::vector<ImageArea>& areas_;
  const std::vector<MemoryRun>& contents_;
  std::vector<std::uint64_t> stacks_;
  std::map<std::uint64_t, std::uint64_t>
      scanned_from_;  // keyed by mapping start
  std::set<std::uint64_t> found_;
  std::vector<std::byte> piece_;
};

Status ConvertFrame(HostPid pid, std::uint64_t address, const XsaveLayout& from,
                    const XsaveLayout& to) {
  SSI_ASSIGN(auto bytes, ReadObject<FpxSwBytes>(
                             pid, RemoteAddr{address + kFpxSwBytesOffset}));
  std::vector<std::byte> area(bytes.extended_size);
  SSI_TRY(ReadMemory(pid, RemoteAddr{address}, area));
  auto converted = ConvertFrameState(area, from, to);
  if (!converted) {
    return std::unexpected(
        converted.error().WithContext("a signal handler is under way, and in "
                                      "the context that it interrupted"));
  }
  return WriteMemory(pid, RemoteAddr{address}, area);
}

// If this node's signal frames are larger than home's, they may not fit on the
// program's alternate signal stack, and the kernel would kill it.
Status CheckSignalStack(const ThreadImage& thread,
                        const AuxiliaryVector& home) {
  constexpr std::uint32_t kDisabled = 2;  // SS_DISABLE
  std::uint64_t needed = ::getauxval(AT_MINSIGSTKSZ);
  std::uint64_t needed_at_home = home.Value(AT_MINSIGSTKSZ);
  const KernelStack& stack = thread.alternate_stack;
  if ((stack.flags & kDisabled) != 0 || stack.size == 0 ||
      stack.size >= needed || stack.size < needed_at_home) {
    return {};
  }
  return Fail(
      ErrorCode::kUnsupported,
      "its signal stack has {} bytes, and the registers of this CPU need {}",
      stack.size, needed);
}

}  // namespace

std::vector<std::uint64_t> FindFrameStates(
    HostPid pid, const std::vector<ImageArea>& areas,
    const std::vector<MemoryRun>& contents, std::uint64_t sp) {
  FrameSearch search(pid, areas, contents);
  search.From(sp);
  return {search.found().begin(), search.found().end()};
}

Status AdaptRegisters(ProcessImage& image, const XsaveLayout& here) {
  if (image.state_layout == here) {
    return {};
  }
  const auto& auxv = image.layout.auxv;
  AuxiliaryVector home(
      std::string(reinterpret_cast<const char*>(auxv.data()), auxv.size()));
  for (auto& thread : image.threads) {
    if (!thread.exited) {
      SSI_TRY(CheckSignalStack(thread, home));
      SSI_ASSIGN(thread.extended_state,
                 ConvertState(thread.extended_state, image.state_layout, here));
    }
  }
  return {};
}

Status AdaptFrames(const ProcessImage& image,
                   const std::vector<MemoryRun>& contents, HostPid pid,
                   const XsaveLayout& here) {
  if (image.state_layout == here) {
    return {};
  }
  FrameSearch search(pid, image.areas, contents);
  for (const auto& thread : image.threads) {
    if (!thread.exited) {
      search.From(Raw(thread.registers.sp()));
    }
  }
  for (std::uint64_t address : search.found()) {
    SSI_TRY(ConvertFrame(pid, address, image.state_layout, here));
  }
  return {};
}

}  // namespace ssi
