#include "checkpoint/space/io_uring_filter.h"

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <optional>
#include <vector>

#include "base/files.h"

namespace ssi::checkpoint {

namespace {

constexpr std::uint32_t kWithinPage = 0xfff;

// Returns where in its page a call through syscall(3) returns to. The system's
// C library counts, since ssi may be linked statically.
std::optional<std::uint32_t> FindSyscallFunction() {
  // mov 8(%rsp), %r9; syscall
  constexpr std::string_view kCode = "\x4c\x8b\x4c\x24\x08\x0f\x05";
  for (const char* path :
       {"/lib/x86_64-linux-gnu/libc.so.6", "/lib64/libc.so.6"}) {
    if (const auto at = ReadFile(path).value_or("").find(kCode);
        at != std::string::npos) {
      return (at + kCode.size()) & kWithinPage;
    }
  }
  return std::nullopt;
}

std::optional<std::uint32_t> SyscallFunctionOffset() {
  static const auto offset = FindSyscallFunction();
  return offset;
}

}  // namespace

void PrepareToDenyIoUring() {
  SyscallFunctionOffset();
}

// A filter cannot read memory. It knows libuv by its two ring sizes and by its
// use of syscall(3); liburing and fio have their own instruction.
Status DenyIoUring(IoUringRule rule) {
  const bool is_available =
      ::syscall(SYS_io_uring_setup, 0, nullptr) < 0 && errno == EFAULT;
  if (rule == DENY_TO_NONE || !is_available ||
      (rule == DENY_TO_LIBUV && !SyscallFunctionOffset())) {
    return {};
  }
  const auto load = [](std::uint32_t offset) -> sock_filter {
    return BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset);
  };
  const auto skip_if = [](std::uint32_t value,
                          std::uint8_t count) -> sock_filter {
    return BPF_JUMP(BPF_JMP | BPF_JEQ, value, count, 0);
  };
  const sock_filter allow = BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW);
  std::vector<sock_filter> code = {load(offsetof(seccomp_data, nr)),
                                   skip_if(SYS_io_uring_setup, 1), allow};
  if (rule == DENY_TO_LIBUV) {
    code.insert(code.end(), {load(offsetof(seccomp_data, args)), skip_if(64, 2),
                             skip_if(256, 1), allow,
                             load(offsetof(seccomp_data, instruction_pointer)),
                             BPF_STMT(BPF_ALU | BPF_AND, kWithinPage),
                             skip_if(*SyscallFunctionOffset(), 1), allow});
  }
  code.push_back(BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS));
  const sock_fprog program{static_cast<unsigned short>(code.size()),
                           code.data()};
  return ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                   SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program) == 0
             ? Status()
             : FailErrno(errno, "deny io_uring");
}

}  // namespace ssi::checkpoint
