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

// Plays file systems without locks: in `action`, and in all that it starts,
// flock(2) fails with `error`. A filter is for good, so it has a thread of its
// own.
template <typename Action>
auto WithoutLocks(unsigned error, Action action) {
  auto filtered = [&] {
    std::array<sock_filter, 4> rules = {{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, SYS_flock},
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

}  // namespace ssi::test

#endif  // SSI_TEST_SUPPORT_WITHOUT_LOCKS_H_
