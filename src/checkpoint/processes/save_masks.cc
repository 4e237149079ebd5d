#include "checkpoint/processes/save_masks.h"

#include <sys/mman.h>

#include <algorithm>
#include <set>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu_images.pb.h"
#include "checkpoint/processes/held_process.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/store/draft.h"
#include "checkpoint/store/packing.h"
#include "process/cpu/cpu_table.h"
#include "process/cpu/linker_save_mask.h"
#include "process/procfs/threads.h"

namespace ssi::checkpoint {

namespace {

// Returns no entries if there is no such image, as for a zombie's memory.
template <typename Entry>
Result<std::vector<Entry>> ReadStoredImage(const std::string& directory,
                                           const Manifest& manifest,
                                           const std::string& name) {
  const StoredFile* stored =
      FindStored(manifest, fmt::format("{}/{}.img", kImagesName, name));
  if (stored == nullptr) {
    return std::vector<Entry>();
  }
  SSI_ASSIGN(const UniqueFd file, UnpackToMemory(directory, *stored));
  SSI_ASSIGN(auto image,
             ReadImage<Entry>(fmt::format("/proc/self/fd/{}", file.get())));
  return std::move(image.entries);
}

bool MapsAnyOf(const criu::AddressSpace& space,
               const std::set<std::uint64_t>& files) {
  constexpr unsigned kPrivateFile = 1U << 6;  // CRIU's VMA_FILE_PRIVATE
  return std::ranges::any_of(space.areas(), [&files](const auto& area) {
    return (area.status() & kPrivateFile) != 0 && files.contains(area.file());
  });
}

Status CorrectThread(HostPid tid, const SaveMasks& masks) {
  const Tracee thread(tid);
  SSI_TRY(thread.Seize(0));
  SSI_TRY(AwaitStopOfSeized(thread));
  SSI_ASSIGN(Registers registers, thread.GetRegisters());
  SSI_TRY(masks.Correct(registers) ? thread.SetRegisters(registers) : Status());
  return thread.Detach();
}

Result<bool> NarrowInProcess(HostPid pid, std::uint64_t xcr0) {
  SSI_ASSIGN(const auto memory, MemoryFile::Open(pid));
  SSI_ASSIGN(const auto areas, ReadVmaRanges(pid));
  SaveMasks masks;
  for (const Vma& area : areas) {
    if ((area.prot & PROT_EXEC) != 0 && IsGlibcLinker(area.name)) {
      SSI_TRY(masks.Narrow(memory, area, xcr0));
    }
  }
  SSI_ASSIGN(const auto threads, ThreadsOf(pid));
  for (const HostPid thread : threads) {
    SSI_TRY(CorrectThread(thread, masks));
  }
  return masks.AreAllFound();
}

}  // namespace

Result<std::string> FindUnprotectedProgram(const std::string& directory,
                                           const Manifest& manifest) {
  SSI_ASSIGN(const auto files,
             ReadStoredImage<criu::FileEntry>(directory, manifest, "files"));
  std::set<std::uint64_t> linkers;
  for (const criu::FileEntry& file : files) {
    if (IsGlibcLinker(file.named().path())) {
      linkers.insert(file.id());
    }
  }
  for (const pid_t tid : manifest.numbers()) {
    SSI_ASSIGN(const auto cores,
               ReadStoredImage<criu::CoreSummary>(directory, manifest,
                                                  fmt::format("core-{}", tid)));
    SSI_ASSIGN(const auto spaces,
               ReadStoredImage<criu::AddressSpace>(directory, manifest,
                                                   fmt::format("mm-{}", tid)));
    if (cores.empty()) {
      continue;
    }
    const std::string name = cores[0].has_task()
                                 ? cores[0].task().name()
                                 : fmt::format("thread {}", tid);
    if (IsSmallSignalStack(cores[0].thread().signal_stack().size())) {
      return name + ", which has a small signal stack";
    }
    if (!spaces.empty() && !MapsAnyOf(spaces[0], linkers)) {
      return name + ", which does not use glibc's dynamic linker";
    }
  }
  return "";
}

Result<std::string> NarrowSaveMasksOfJob(HostPid root,
                                         const Manifest& manifest) {
  SSI_ASSIGN(const CpuTable origin,
             CpuTableFrom(manifest.machine().cpu_features()));
  std::string unprotected;
  for (const HostPid pid : TreeBelow(root)) {
    if (HasExited(pid)) {
      continue;
    }
    SSI_ASSIGN(const bool is_protected, NarrowInProcess(pid, origin.xcr0));
    if (!is_protected) {
      unprotected = ReadThreadName(pid).value_or("a program");
    }
  }
  return unprotected;
}

}  // namespace ssi::checkpoint
