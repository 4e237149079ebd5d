#include "supervisor/file_filter.h"

#include <fcntl.h>
#include <linux/audit.h>
#include <linux/seccomp.h>
#include <sys/syscall.h>

#include <vector>

#include "base/check.h"
#include "supervisor/call_table.h"
#include "supervisor/reserved_fds.h"

namespace ssi::supervisor {

namespace {

std::vector<std::uint32_t> PlainDataCalls() {
  std::vector<std::uint32_t> calls;
  for (const CallRow& row : AllCalls()) {
    if (FileCallOf(row.nr).is_plain) {
      calls.push_back(static_cast<std::uint32_t>(row.nr));
    }
  }
  return calls;
}

sock_filter Load(std::size_t offset) {
  return {BPF_LD | BPF_W | BPF_ABS, 0, 0, static_cast<std::uint32_t>(offset)};
}
sock_filter Return(std::uint32_t action) {
  return {BPF_RET | BPF_K, 0, 0, action};
}
// Skips `then` instructions if the accumulator equals `value`, else `other`.
sock_filter IfEqual(std::uint32_t value, std::size_t then, std::size_t other) {
  return {BPF_JMP | BPF_JEQ | BPF_K, static_cast<std::uint8_t>(then),
          static_cast<std::uint8_t>(other), value};
}

sock_filter IfAbove(std::uint32_t value, std::size_t then,
                    std::size_t other = 0) {
  return {BPF_JMP | BPF_JGT | BPF_K, static_cast<std::uint8_t>(then),
          static_cast<std::uint8_t>(other), value};
}

// Allows a call from `page`; other calls fall through.
FilterProgram AllowFrom(RemoteAddr page) {
  constexpr std::size_t kIp = offsetof(seccomp_data, instruction_pointer);
  return {Load(kIp + sizeof(std::uint32_t)),
          IfEqual(static_cast<std::uint32_t>(Raw(page) >> 32), 0, 4),
          Load(kIp),
          {BPF_ALU | BPF_AND | BPF_K, 0, 0, ~std::uint32_t{kOwnPageSize - 1}},
          IfEqual(static_cast<std::uint32_t>(Raw(page)), 0, 1),
          Return(SECCOMP_RET_ALLOW)};
}

// Runs `ending` for data calls on these fds; other calls fall through.
FilterProgram Head(std::span<const int> fds, const FilterProgram& ending) {
  SSI_CHECK(fds.size() <= kMaxLetThrough);
  constexpr std::size_t kArgument = offsetof(seccomp_data, args);
  FilterProgram head;
  const auto data_calls = PlainDataCalls();
  const std::size_t calls = data_calls.size();
  const std::size_t after = fds.size() + ending.size();
  head.push_back(Load(offsetof(seccomp_data, arch)));
  head.push_back(IfEqual(AUDIT_ARCH_X86_64, 0, 1 + calls + 3 + after));
  head.push_back(Load(offsetof(seccomp_data, nr)));
  for (std::size_t i = 0; i < calls; ++i) {
    const bool last = i + 1 == calls;
    head.push_back(IfEqual(data_calls[i], calls - 1 - i, last ? 3 + after : 0));
  }
  head.push_back(Load(kArgument + sizeof(std::uint32_t)));
  head.push_back(IfEqual(0, 0, 1 + after));
  head.push_back(Load(kArgument));
  for (std::size_t i = 0; i < fds.size(); ++i) {
    const bool last = i + 1 == fds.size();
    head.push_back(IfEqual(static_cast<std::uint32_t>(fds[i]),
                           fds.size() - 1 - i, last ? ending.size() : 0));
  }
  head.insert(head.end(), ending.begin(), ending.end());
  return head;
}

}  // namespace

FilterProgram LetThrough(std::span<const int> fds, const FilterProgram& rest) {
  if (fds.empty()) {
    return rest;
  }
  FilterProgram program = Head(fds, {Return(SECCOMP_RET_ALLOW)});
  program.insert(program.end(), rest.begin(), rest.end());
  return program;
}

FilterProgram StopAt(std::span<const int> fds, RemoteAddr fast_path) {
  SSI_CHECK(!fds.empty());
  FilterProgram ending = AllowFrom(fast_path);
  ending.push_back(Return(SECCOMP_RET_TRACE |
                          static_cast<std::uint32_t>(TraceReason::kFile)));
  FilterProgram program = Head(fds, ending);
  program.push_back(Return(SECCOMP_RET_ALLOW));
  return program;
}

// Tests the syscall number first, like the rest of the filter.
FilterProgram LetFastPathPass(RemoteAddr fast_path, Reach reach,
                              const FilterProgram& rest) {
  constexpr std::size_t kArgument = offsetof(seccomp_data, args);
  const bool names = reach == Reach::kNames;
  // The first argument of each is an fd, or an equally small umask.
  std::vector<std::uint32_t> calls;
  for (const CallRow& row : AllCalls()) {
    if (row.Has(kOnFastPath) && (names || IsDataCall(row.files)) &&
        row.nr != SYS_symlinkat && row.nr != SYS_fcntl) {
      calls.push_back(static_cast<std::uint32_t>(row.nr));
    }
  }
  const FilterProgram allow = AllowFrom(fast_path);
  FilterProgram others = {
      {BPF_JMP | BPF_JA, 0, 0, static_cast<std::uint32_t>(2 + allow.size())}};
  // The second fd of copy_file_range; symlinkat; fcntl from F_GETFD to F_GETFL.
  if (names) {
    others = {IfEqual(SYS_copy_file_range, 0, 2),
              Load(kArgument + (2 * sizeof(std::uint64_t))),
              IfAbove(kMmapFd - 1, 7 + allow.size(), 5),
              IfEqual(SYS_symlinkat, 6, 0),
              IfEqual(SYS_fcntl, 0, 5 + allow.size()),
              Load(kArgument + sizeof(std::uint64_t)),
              IfEqual(F_DUPFD, 3 + allow.size(), 0),
              IfAbove(F_GETFL, 2 + allow.size())};
  }
  FilterProgram program = {
      Load(offsetof(seccomp_data, arch)),
      IfEqual(AUDIT_ARCH_X86_64, 0,
              1 + calls.size() + others.size() + 2 + allow.size()),
      Load(offsetof(seccomp_data, nr))};
  for (std::size_t i = 0; i < calls.size(); ++i) {
    program.push_back(
        IfEqual(calls[i], calls.size() - 1 - i + others.size(), 0));
  }
  program.insert(program.end(), others.begin(), others.end());
  program.push_back(Load(kArgument));
  program.push_back(IfAbove(kMmapFd - 1, allow.size()));
  program.insert(program.end(), allow.begin(), allow.end());
  program.insert(program.end(), rest.begin(), rest.end());
  return program;
}

}  // namespace ssi::supervisor
