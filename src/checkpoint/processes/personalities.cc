#include "checkpoint/processes/personalities.h"

#include <sys/syscall.h>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu/saved_tree.h"
#include "checkpoint/processes/held_process.h"
#include "process/procfs/proc_files.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

Result<std::uint32_t> ReadPersonality(HostPid thread) {
  SSI_ASSIGN(const std::string text, ReadProc(thread, "personality"));
  return ParseNumber<std::uint32_t>(text.substr(0, text.find('\n')), 16)
      .value_or(0);
}

}  // namespace

Status SavePersonalities(const std::string& images, HostPid process) {
  SSI_ASSIGN(const auto threads, ThreadsOf(process));
  for (const HostPid thread : threads) {
    SSI_ASSIGN(const std::uint32_t personality, ReadPersonality(thread));
    if (personality != 0) {
      SSI_TRY(EditImage<criu::CoreEntry>(
          PathOfImage(images, "core", thread), [&](criu::CoreEntry& core) {
            core.mutable_thread()->set_personality(personality);
          }));
    }
  }
  return {};
}

Status RestorePersonality(const std::string& images, HostPid thread) {
  SSI_ASSIGN(const auto image,
             ReadImage<criu::CoreEntry>(PathOfImage(images, "core", thread)));
  SSI_ASSIGN(const std::uint32_t inherited, ReadPersonality(thread));
  for (const criu::CoreEntry& core : image.entries) {
    if (const auto saved = core.thread().personality(); saved != inherited) {
      SSI_ASSIGN(const auto held, HeldProcess::HoldThread(thread));
      SSI_TRY(held->calls().MustCall("personality", SYS_personality, {saved}));
    }
  }
  return {};
}

}  // namespace ssi::checkpoint
