#include "fs/fast_path/syscall_patcher.h"

#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>

#include "process/kernel.h"
#include "supervisor/call_table.h"
#include "supervisor/file_use.h"

namespace ssi::fast_path {

namespace {

using namespace std::string_view_literals;
using Text = std::vector<std::uint8_t>;

constexpr std::size_t kTrampolineSize = 32;
constexpr std::size_t kJumpSize = 5;
constexpr std::size_t kShortReach = 127;

void Append(Text& code, std::uint64_t value, std::size_t bytes) {
  for (std::size_t i = 0; i < bytes; ++i) {
    code.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
  }
}

Text Jump(std::uint64_t from, std::uint64_t to) {
  Text code = {0xe9};
  Append(code, to - from - kJumpSize, 4);
  return code;
}

// Emits: the replaced instruction; lea call(%rip),%rcx; jmp *entry.
Text Trampoline(Text code, std::uint64_t at, std::uint64_t call,
                std::uint64_t entry) {
  Append(code, 0x0d8d48, 3);
  Append(code, call - (at + code.size() + 4), 4);
  Append(code, 0x25ff, 6);
  Append(code, entry, 8);
  return code;
}

// Finds the alignment NOPs after a nearby `ret`.
std::optional<std::size_t> FindPadding(std::string_view code, std::size_t at) {
  constexpr std::array kLongNops = {"\xc3\x0f\x1f\x44\0\0"sv,
                                    "\xc3\x66\x0f\x1f\x44\0\0"sv,
                                    "\xc3\x0f\x1f\x80\0\0\0\0"sv,
                                    "\xc3\x0f\x1f\x84\0\0\0\0\0"sv,
                                    "\xc3\x66\x0f\x1f\x84\0\0\0\0\0"sv,
                                    "\xc3\x66\x2e\x0f\x1f\x84\0\0\0\0\0"sv,
                                    "\xc3\x66\x66\x2e\x0f\x1f\x84\0\0\0\0\0"sv};
  for (std::size_t ret = at; ret < at + kShortReach && ret < code.size();
       ++ret) {
    if (std::ranges::any_of(kLongNops, [&](std::string_view nop) {
          return code.substr(ret).starts_with(nop);
        })) {
      return ret + 1;
    }
  }
  return std::nullopt;
}

}  // namespace

bool Takes(int nr) {
  using supervisor::FileUse;
  const FileUse use = supervisor::FileCallOf(nr).use;
  return supervisor::IsDataCall(use) || supervisor::IsPathCall(use) ||
         use == FileUse::kOpens || supervisor::IsResultCached(nr) ||
         nr == SYS_close || nr == SYS_fcntl || nr == SYS_ioctl ||
         nr == SYS_getdents64 || nr == SYS_getpid ||
         nr == SYS_copy_file_range ||
         (SYS_setxattr <= nr && nr <= SYS_flistxattr);
}

// Matching bytes may be the tail of a longer instruction, such as one with a
// REX prefix for r8 or one that stores a constant on the stack.
std::optional<PatchPattern> MatchPattern(std::span<const std::uint8_t> code,
                                         std::size_t at, int nr) {
  const std::string_view text(reinterpret_cast<const char*>(code.data()),
                              code.size());
  if (at < 8 || !text.substr(at).starts_with("\x0f\x05")) {
    return std::nullopt;
  }
  const std::string_view before = text.substr(0, at);
  Text load = {0xb8};
  Append(load, static_cast<std::uint64_t>(nr), 4);
  const bool is_part = (code[at - 6] & 0xf1) == 0x41 || code[at - 7] == 0xc7 ||
                       (code[at - 8] == 0xc7 && code[at - 7] == 0x44);
  const std::string_view head = before.substr(at - kJumpSize, 4);
  const bool loads =
      std::ranges::equal(code.subspan(at - kJumpSize, kJumpSize), load) ||
      (nr == SYS_openat && before.ends_with("\xbf\x9c\xff\xff\xff"));
  // mov $number,%eax; mov $AT_FDCWD,%edi; mov N(%rsp),%rax; mov %r11,N(%rsp)
  if ((loads && !is_part) || head == "\x48\x8b\x44\x24" ||
      head == "\x4c\x89\x5c\x24") {
    return PatchPattern{kJumpSize};
  }
  const bool clears = nr == SYS_read && before.ends_with("\x31\xc0") &&
                      (code[at - 3] & 0xf0) != 0x40;
  const auto padding = clears ? FindPadding(text, at) : std::nullopt;
  return padding ? std::optional(PatchPattern{2, padding}) : std::nullopt;
}

std::vector<MemoryRun> SyscallPatcher::Pages() const {
  std::vector<MemoryRun> runs;
  for (const auto& [page, used] : pages_) {
    runs.push_back({page, kPageSize});
  }
  return runs;
}

std::optional<std::uint64_t> SyscallPatcher::PageFor(std::uint64_t call) const {
  constexpr std::uint64_t kReach = (std::uint64_t{1} << 31) - 2 * kPageSize;
  for (const auto& [page, used] : pages_) {
    if (used < kPageSize && call - page + kReach < 2 * kReach) {
      return page;
    }
  }
  return std::nullopt;
}

void SyscallPatcher::Patch(const MemoryFile& memory, std::uint64_t call, int nr,
                           std::uint64_t entry) {
  constexpr std::size_t kBefore = 8;
  const std::uint64_t from = call - kBefore;
  std::array<std::uint8_t, kBefore + kShortReach + 16> code{};
  const auto page = PageFor(call);
  const auto shape =
      page && memory.Read(RemoteAddr{from},
                          std::as_writable_bytes(std::span(code)))
          ? MatchPattern(code, kBefore, nr)
          : std::nullopt;
  if (!shape) {
    return;
  }
  Site& site = sites_[call];
  if (site.trampoline == 0) {
    site.trampoline = *page + pages_[*page];
    pages_[*page] += kTrampolineSize;
  }
  auto change = [&](std::uint64_t at, Text ours) {
    const auto own = std::span(code).subspan(at - from, ours.size());
    site.changes.push_back({at, {own.begin(), own.end()}, std::move(ours)});
  };
  site.changes.clear();
  if (shape->padding) {
    change(from + *shape->padding,
           Jump(from + *shape->padding, site.trampoline));
    change(call - 2,
           {0xeb, static_cast<std::uint8_t>(*shape->padding - kBefore)});
  } else {
    change(call - kJumpSize, Jump(call - kJumpSize, site.trampoline));
  }
  auto write = [&memory](std::uint64_t at, const Text& bytes) {
    return memory.Write(RemoteAddr{at}, std::as_bytes(std::span(bytes)))
        .has_value();
  };
  bool good = write(site.trampoline, Trampoline(site.changes.back().own,
                                                site.trampoline, call, entry));
  for (const Bytes& bytes : site.changes) {
    good = good && write(bytes.at, bytes.ours);
  }
}

void SyscallPatcher::Undo(const MemoryFile& memory) const {
  for (const auto& [call, site] : sites_) {
    for (auto one = site.changes.rbegin(); one != site.changes.rend(); ++one) {
      Text now(one->ours.size());
      if (memory.Read(RemoteAddr{one->at},
                      std::as_writable_bytes(std::span(now))) &&
          now == one->ours) {
        (void)memory.Write(RemoteAddr{one->at},
                           std::as_bytes(std::span(one->own)));
      }
    }
  }
}

std::optional<RemoteAddr> SyscallPatcher::OriginalIpOf(RemoteAddr ip) const {
  for (const auto& [call, site] : sites_) {
    if (Raw(ip) == site.trampoline || Raw(ip) == site.changes.front().at) {
      return RemoteAddr{site.changes.back().at};
    }
    if (Raw(ip) - site.trampoline < kTrampolineSize) {
      return RemoteAddr{call};
    }
  }
  return std::nullopt;
}

}  // namespace ssi::fast_path
