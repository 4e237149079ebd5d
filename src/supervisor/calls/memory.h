// Call table rows for calls on the process's own memory, which mostly run
// natively on the remote node. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_MEMORY_H_
#define SSI_SUPERVISOR_CALLS_MEMORY_H_

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr Note kNuma =
    "refers to the NUMA nodes of the current machine; not preserved by "
    "migration";

// MAP_TYPE (15) and MAP_ANONYMOUS (32) decide; the kernel ignores the flags'
// upper half. Type 0 is EINVAL, but EBADF for a bad fd comes before that.
inline constexpr std::uint32_t kMapMask = 0x2f;
inline constexpr std::uint32_t kMapHugeTlb = 0x40000;
inline constexpr ArgRule kMmapRules[] = {
    IfComesHome(3, kMapHugeTlb, ComesHome::kForNow,
                "huge pages that were reserved at home (MAP_HUGETLB)",
                kMapHugeTlb),
    If(3, 0x22, CallClass::kLocal, Special::kNone, kMapMask,
       "private anonymous"),
    If(3, 0x02, CallClass::kBoth, Special::kMapFile, kMapMask,
       "private file mapping: maps the home node's contents"),
    If(3, 0x01, CallClass::kBoth, Special::kMapFile, kMapMask,
       "shared file mapping: a copy if read-only, otherwise comes home"),
    If(3, 0x28, CallClass::kLocal, Special::kNone, kMapMask,
       "MAP_DROPPABLE, always anonymous"),
    If(3, 0x20, CallClass::kLocal, Special::kNone, kMapMask,
       "no mapping type: always EINVAL"),
};
// MADV_HWPOISON and MADV_SOFT_OFFLINE act on a physical page.
inline constexpr Note kPoisons =
    "takes a physical page of the home node out of service";
inline constexpr ArgRule kMadviseRules[] = {
    IfComesHome(2, 100, ComesHome::kPermanent, kPoisons),
    IfComesHome(2, 101, ComesHome::kPermanent, kPoisons),
};
inline constexpr ArgRule kIfPidZero[] = {
    If(0, 0, CallClass::kLocal, Special::kNone, 0xffffffff, "the caller")};

inline constexpr CallRow kMemoryCalls[] = {
    ForNow(9, "mmap", {}, "shared memory must be mapped at home")
        .With(kMmapRules)
        .With(Does::kMaps),
    Local(10, "mprotect"),
    Local(11, "munmap"),
    Local(12, "brk"),
    Told(25, "mremap", Special::kRemap,
         "growing a private file mapping fetches more data from the home node"),
    Local(26, "msync", "executed at home for shared memory"),
    Local(27, "mincore"),
    Local(28, "madvise",
          "EINVAL for advice that the remote kernel does not support")
        .With(kMadviseRules),
    Local(149, "mlock"),
    Local(150, "munlock"),
    Told(151, "mlockall", Special::kNone),
    Local(152, "munlockall"),
    Local(216, "remap_file_pages", "comes home for shared memory"),
    Local(237, "mbind", kNuma),
    Local(238, "set_mempolicy", kNuma),
    Local(239, "get_mempolicy", kNuma),
    Home(256, "migrate_pages",
         {kInt, kLength, BitsIn(1, 4104), BitsIn(1, 4104)}, kNuma)
        .With(Special::kOwnMemory)
        .With(kIfPidZero)
        .With(kOwnPid),
    Home(279, "move_pages",
         {kInt, kLength, ArrayIn(1, 8, 256 << 10, LengthType::kSize),
          ArrayIn(1, 4, 256 << 10, LengthType::kSize),
          ArrayInOut(1, 4, 256 << 10, LengthType::kSize, OutRule::kChanged),
          kFlags},
         kNuma)
        .With(Special::kOwnMemory)
        .With(kIfPidZero)
        .With(kOwnPid),
    Local(325, "mlock2"),
    Local(329, "pkey_mprotect"),
    Local(330, "pkey_alloc"),
    Local(331, "pkey_free"),
    Local(450, "set_mempolicy_home_node", kNuma),
    ForNow(453, "map_shadow_stack", {},
           "a shadow stack cannot migrate: creating one remotely would prevent "
           "the process from returning home"),
    Local(462, "mseal"),
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_MEMORY_H_
