#include "supervisor/killable_wait.h"

#include <catch2/catch.hpp>

namespace ssi::supervisor {
namespace {

const KernelBuild kDebian{"6.1.0-40-amd64",
                          "#1 SMP PREEMPT_DYNAMIC Debian 6.1.153-1"};

TEST_CASE("the kernel release shows whether killable waits are fixed",
          "[killable_wait]") {
  auto judge = [](const char* release) {
    return JudgeKillableWait({release, "#1 SMP"}, "");
  };
  for (const char* mended : {"6.18.0", "6.18.44-fc", "6.19-rc1", "7.0.1"}) {
    CHECK(judge(mended) == KillableWait::kFixed);
  }
  for (const char* older : {"5.19.0", "6.1.0-40-amd64", "6.2.0", "6.17.9",
                            "5.14.0-503.el9.x86_64", "", "unknown"}) {
    CHECK(judge(older) == KillableWait::kUntested);
  }
}

TEST_CASE("a trial counts for exactly the build that was tried",
          "[killable_wait]") {
  std::string tried = WithTrial("", kDebian, false);
  CHECK(JudgeKillableWait(kDebian, tried) == KillableWait::kCleared);
  KernelBuild updated = kDebian;
  updated.version = "#1 SMP PREEMPT_DYNAMIC Debian 6.1.158-1";
  CHECK(JudgeKillableWait(updated, tried) == KillableWait::kUntested);

  tried = WithTrial(tried, updated, true);
  CHECK(JudgeKillableWait(updated, tried) == KillableWait::kRepeats);
  CHECK(JudgeKillableWait(kDebian, tried) == KillableWait::kCleared);

  // Another trial takes the place of the one before.
  tried = WithTrial(tried, kDebian, true);
  CHECK(JudgeKillableWait(kDebian, tried) == KillableWait::kRepeats);
  CHECK(JudgeKillableWait(updated, tried) == KillableWait::kRepeats);
  CHECK(!IsSound(JudgeKillableWait(kDebian, "nonsense\n\nsound\n" + tried)));
}

}  // namespace
}  // namespace ssi::supervisor
