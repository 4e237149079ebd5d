// Simulates a file system without flock(2) by a seccomp filter. Used by the
// tests of `ssictl up`, batches and the checkpoint store.
#ifndef SSI_TEST_SUPPORT_WITHOUT_LOCKS_H_
#define SSI_TEST_SUPPORT_WITHOUT_LOCKS_H_

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#include <array>
#include <cstddef>
#include <future>

#include <catch2/catch.hpp>

namespace ssi::test {

// Makes a system call fail with `error` in `action` and its children. A filter
// cannot be removed, so `action` runs in its own thread.
template <typename Action>
auto WithFailingCall(unsigned call, unsigned error, Action action) {
  auto filtered = [&] {
    std::array<sock_filter, 4> rules = {{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, call},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | error},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
    }};
    const sock_fprog filter{rules.size(), rules.data()};
    REQUIRE(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0);
    REQUIRE(::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0);
    return action();
  };
  return std::async(std::launch::async, filtered).get();
}

template <typename Action>
auto WithoutLocks(unsigned error, Action action) {
  return WithFailingCall(SYS_flock, error, std::move(action));
}

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_WITHOUT_LOCKS_H_
