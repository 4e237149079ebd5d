#include "supervisor/file_filter.h"

#include <linux/audit.h>
#include <linux/seccomp.h>

#include <vector>

#include "base/check.h"
#include "supervisor/call_table.h"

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
// Skips so many steps where the accumulator is that, and so many else.
sock_filter IfEqual(std::uint32_t value, std::size_t then, std::size_t other) {
  return {BPF_JMP | BPF_JEQ | BPF_K, static_cast<std::uint8_t>(then),
          static_cast<std::uint8_t>(other), value};
}

// `action` for data calls on the numbers; all else goes on behind it.
FilterProgram Head(std::span<const int> numbers, std::uint32_t action) {
  SSI_CHECK(numbers.size() <= kMostLetThrough);
  constexpr std::size_t kArgument = offsetof(seccomp_data, args);
  FilterProgram head;
  const auto data_calls = PlainDataCalls();
  const std::size_t calls = data_calls.size();
  const std::size_t after = numbers.size() + 1;  // the numbers, the action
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
  for (std::size_t i = 0; i < numbers.size(); ++i) {
    const bool last = i + 1 == numbers.size();
    head.push_back(IfEqual(static_cast<std::uint32_t>(numbers[i]),
                           numbers.size() - 1 - i, last ? 1 : 0));
  }
  head.push_back(Return(action));
  return head;
}

}  // namespace

FilterProgram LetThrough(std::span<const int> numbers,
                         const FilterProgram& rest) {
  if (numbers.empty()) {
    return rest;
  }
  FilterProgram program = Head(numbers, SECCOMP_RET_ALLOW);
  program.insert(program.end(), rest.begin(), rest.end());
  return program;
}

FilterProgram StopAt(std::span<const int> numbers) {
  SSI_CHECK(!numbers.empty());
  FilterProgram program =
      Head(numbers,
           SECCOMP_RET_TRACE | static_cast<std::uint32_t>(TraceReason::kFile));
  program.push_back(Return(SECCOMP_RET_ALLOW));
  return program;
}

}  // namespace ssi::supervisor
