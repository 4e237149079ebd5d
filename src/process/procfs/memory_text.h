// Synthesizes the /proc/PID files that describe a remote process's memory
// (maps, smaps, stat, status and others) from the remote kernel's text and that
// of the stand-in at home. Pure; used by remote/guest/own_files.h.
#ifndef SSI_PROCESS_PROCFS_MEMORY_TEXT_H_
#define SSI_PROCESS_PROCFS_MEMORY_TEXT_H_

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "process/image.h"
#include "process/memory/vmas.h"

namespace ssi {

// A mapping as the program should see it, with home's path.
struct ShownArea {
  Vma vma;
  // Start address of the entry in the kernel's text that has its statistics.
  std::uint64_t from = 0;
};

// `areas` must be sorted by address. The other arguments are the kernel's text.
std::string MapsText(std::span<const ShownArea> areas);
std::string SmapsText(std::span<const ShownArea> areas, std::string_view smaps);
std::string NumaMapsText(std::span<const ShownArea> areas,
                         std::string_view numa_maps);
std::string SmapsRollupText(std::span<const ShownArea> areas,
                            std::string_view smaps, std::string_view rollup);

// Bytes mapped in the guest that do not belong to the program, classified as
// the kernel does (vm_stat_account, mm/mmap.c).
struct HiddenMemory {
  std::uint64_t all = 0;
  std::uint64_t code = 0;
  std::uint64_t data = 0;
  std::uint64_t earlier_peak_rss = 0;  // on other nodes
};
HiddenMemory HiddenIn(std::span<const Vma> vmas,
                      std::span<const ShownArea> areas);

std::string StatmText(std::string_view there, const HiddenMemory& hidden);
// `cpu_time` is the time used on remote nodes.
std::string StatText(std::string_view home, std::string_view there,
                     const HiddenMemory& hidden, const CpuTime& cpu_time);
std::string StatusText(std::string_view home, std::string_view there,
                       const HiddenMemory& hidden);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_MEMORY_TEXT_H_
