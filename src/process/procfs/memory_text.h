// The texts of /proc in which a process finds its memory, made from those of
// the kernel where it computes and of its stand-in at home. Pure.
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

// An area as the program is to see it: under the names of home.
struct ShownArea {
  Vma vma;
  // Where the area begins whose numbers it has, in the kernel's text.
  std::uint64_t from = 0;
};

// The areas in order of address; `smaps` and the others: the kernel's text.
std::string MapsText(std::span<const ShownArea> areas);
std::string SmapsText(std::span<const ShownArea> areas, std::string_view smaps);
std::string NumaMapsText(std::span<const ShownArea> areas,
                         std::string_view numa_maps);
std::string SmapsRollupText(std::span<const ShownArea> areas,
                            std::string_view smaps, std::string_view rollup);

// What of the memory there is not the program's, in bytes, as the kernel counts
// it (vm_stat_account, mm/mmap.c).
struct HiddenMemory {
  std::uint64_t all = 0;
  std::uint64_t code = 0;
  std::uint64_t data = 0;
  std::uint64_t earlier_peak_rss = 0;  // on other nodes
};
HiddenMemory HiddenIn(std::span<const Vma> vmas,
                      std::span<const ShownArea> areas);

std::string StatmText(std::string_view there, const HiddenMemory& hidden);
// `cpu_time`: used away.
std::string StatText(std::string_view home, std::string_view there,
                     const HiddenMemory& hidden, const CpuTime& cpu_time);
std::string StatusText(std::string_view home, std::string_view there,
                       const HiddenMemory& hidden);

}  // namespace ssi

#endif  // SSI_PROCESS_PROCFS_MEMORY_TEXT_H_
