// Call table rows for paths, metadata, file systems and file watches. Home's
// paths and permissions apply, so these calls run in the stand-in unless
// src/fs handles them. Merged into the table by call_table.cc.
#ifndef SSI_SUPERVISOR_CALLS_FILES_H_
#define SSI_SUPERVISOR_CALLS_FILES_H_

#include <fcntl.h>
#include <sys/syscall.h>

#include "supervisor/calls/rows.h"

namespace ssi::supervisor::rows {

inline constexpr std::uint32_t kStatSize = 144;
inline constexpr std::uint32_t kStatfsSize = 120;
inline constexpr std::uint32_t kStatxSize = 256;
inline constexpr Note kProcSelf =
    "/proc/self/{maps,smaps,mem,pagemap,...} show the memory on the node where "
    "it runs";

// FAN_CLASS_CONTENT and FAN_CLASS_PRE_CONTENT.
inline constexpr Note kPermission =
    "it must approve file accesses, including those needed to run it remotely";
inline constexpr ArgRule kFanotifyRules[] = {
    IfComesHome(0, 4, ComesHome::kPermanent, kPermission, 0xc),
    IfComesHome(0, 8, ComesHome::kPermanent, kPermission, 0xc),
};

inline constexpr CallRow kFileCalls[] = {
    Home(2, "open", {kPath, kFlags, kFlags}, kProcSelf)
        .With(kCreatesFd)
        .With(Does::kOpens),
    Home(4, "stat", {kPath, Out(kStatSize)}).With(Does::kLooks),
    Home(6, "lstat", {kPath, Out(kStatSize)}).With(Does::kLooks),
    Home(21, "access", {kPath, kFlags}).With(Does::kLooks),
    Home(76, "truncate", {kPath, kInt}).With(Does::kAtHome),
    Known(79, "getcwd", {BytesOut(1, kMaxPathBuffer), kLength}),
    Home(80, "chdir", {kPath}).With(Does::kSetsPathState),
    Home(82, "rename", {kPath, kPath}).With(Does::kChanges),
    Home(83, "mkdir", {kPath, kFlags}).With(Does::kChanges),
    Home(84, "rmdir", {kPath}).With(Does::kChanges),
    Home(85, "creat", {kPath, kFlags}).With(kCreatesFd).With(Does::kOpens),
    Home(86, "link", {kPath, kPath}).With(Does::kAtHome),
    Home(87, "unlink", {kPath}).With(Does::kChanges),
    Home(88, "symlink", {kPath, kPath}).With(Does::kChanges),
    Home(89, "readlink",
         {kPath, BytesOut(2, kMaxPathBuffer, LengthType::kInt), kLength})
        .With(Does::kLooks),
    Home(90, "chmod", {kPath, kFlags}).With(Does::kChanges),
    Home(92, "chown", {kPath, kInt, kInt}).With(Does::kChanges),
    Home(94, "lchown", {kPath, kInt, kInt}).With(Does::kChanges),
    Home(132, "utime", {kPath, In(16)}).With(Does::kAtHome),
    Home(133, "mknod", {kPath, kFlags, kInt}).With(Does::kAtHome),
    Unimplemented(134, "uselib"),
    Home(136, "ustat", {kInt, Out(32)}),
    Home(137, "statfs", {kPath, Out(kStatfsSize)}).With(Does::kAtHome),
    Home(139, "sysfs", {kInt, Kind(ArgKind::kSysfs), Kind(ArgKind::kSysfs)}),
    Home(161, "chroot", {kPath}).With(Does::kSetsPathState),
    Home(162, "sync", {}),
    Home(163, "acct", {kPath}).With(Does::kAtHome),
    Home(179, "quotactl",
         {kInt, kPath, kInt,
          Kind(ArgKind::kQuota, Direction::kIn, OutRule::kNone, 0)})
        .With(Does::kAtHome),
    Home(235, "utimes", {kPath, In(32)}).With(Does::kAtHome),
    Home(253, "inotify_init", {}).With(kCreatesFd),
    Home(254, "inotify_add_watch", {kFd, kPath, kFlags}).With(Does::kWatches),
    Home(255, "inotify_rm_watch", {kFd, kInt}).With(Does::kAtHome),
    Fast(257, "openat", {kDirFd, kPath, kFlags, kFlags}, kProcSelf)
        .With(kCreatesFd)
        .With(Does::kOpens),
    Fast(258, "mkdirat", {kDirFd, kPath, kFlags}).With(Does::kChanges),
    Home(259, "mknodat", {kDirFd, kPath, kFlags, kInt}).With(Does::kAtHome),
    Fast(260, "fchownat", {kDirFd, kPath, kInt, kInt, kFlags})
        .With(Does::kChanges),
    Home(261, "futimesat", {kDirFd, kPath, In(32)}).With(Does::kAtHome),
    Fast(262, "newfstatat", {kDirFd, kPath, Out(kStatSize), kFlags})
        .With(Does::kLooks),
    Fast(263, "unlinkat", {kDirFd, kPath, kFlags}).With(Does::kChanges),
    Home(264, "renameat", {kDirFd, kPath, kDirFd, kPath}).With(Does::kChanges),
    Home(265, "linkat", {kDirFd, kPath, kDirFd, kPath, kFlags})
        .With(Does::kAtHome),
    Fast(266, "symlinkat", {kPath, kDirFd, kPath}).With(Does::kChanges),
    Fast(
        267, "readlinkat",
        {kDirFd, kPath, BytesOut(3, kMaxPathBuffer, LengthType::kInt), kLength})
        .With(Does::kLooks),
    Fast(268, "fchmodat", {kDirFd, kPath, kFlags}).With(Does::kChanges),
    Home(269, "faccessat", {kDirFd, kPath, kFlags}).With(Does::kLooks),
    Fast(280, "utimensat", {kDirFd, kPath, In(32), kFlags})
        .With(Does::kChanges),
    Home(294, "inotify_init1", {kFlags}).With(kCreatesFd),
    Home(300, "fanotify_init", {kFlags, kFlags})
        .With(kCreatesFd)
        .With(kFanotifyRules),
    Home(301, "fanotify_mark", {kFd, kFlags, kInt, kDirFd, kPath})
        .With(Does::kWatches),
    // The mount id is 4 bytes, or 8 with AT_HANDLE_MNT_ID_UNIQUE (6.12).
    Home(303, "name_to_handle_at",
         {kDirFd, kPath,
          Kind(ArgKind::kHandle, Direction::kInOut, OutRule::kChanged),
          MaybeOut(8), kFlags})
        .With(Does::kAtHome),
    Home(304, "open_by_handle_at", {kDirFd, Kind(ArgKind::kHandle), kFlags})
        .With(kCreatesFd)
        .With(Does::kAtHome),
    Fast(316, "renameat2", {kDirFd, kPath, kDirFd, kPath, kFlags})
        .With(Does::kChanges),
    Fast(332, "statx", {kDirFd, kPath, kFlags, kFlags, Out(kStatxSize)})
        .With(Does::kLooks),
    Home(437, "openat2",
         {kDirFd, kPath, ArrayIn(3, 1, kMaxSized, LengthType::kSize), kLength},
         kProcSelf)
        .With(kCreatesFd)
        .With(Does::kOpens),
    Fast(439, "faccessat2", {kDirFd, kPath, kFlags, kFlags}).With(Does::kLooks),
    Home(443, "quotactl_fd",
         {kFd, kInt, kInt,
          Kind(ArgKind::kQuota, Direction::kIn, OutRule::kNone, 1)})
        .With(Does::kAtHome),
    Home(452, "fchmodat2", {kDirFd, kPath, kFlags, kFlags}).With(Does::kAtHome),
    Home(457, "statmount",
         {Kind(ArgKind::kSized),
          ArrayInOut(2, 1, 256 << 10, LengthType::kSize, OutRule::kChanged),
          kLength, kFlags},
         "EFAULT with a buffer above 256 KiB"),
    Home(458, "listmount",
         {Kind(ArgKind::kSized), ArrayOut(2, 8, 512 << 10, LengthType::kSize),
          kLength, kFlags},
         "at most 65536 mounts per call"),
    Home(468, "file_getattr",
         {kDirFd, kPath,
          ArrayOut(3, 1, kMaxSized, LengthType::kSize, OutRule::kSuccess,
                   Overlong::kRefuse),
          kLength, kFlags})
        .With(Does::kAtHome),
    Home(469, "file_setattr",
         {kDirFd, kPath, ArrayIn(3, 1, kMaxSized, LengthType::kSize), kLength,
          kFlags})
        .With(Does::kAtHome),
    Home(470, "listns",
         {Kind(ArgKind::kSized), ArrayOut(2, 8, 512 << 10, LengthType::kSize),
          kLength, kFlags},
         "at most 65536 namespaces per call"),
};

inline constexpr AtForm kAtForms[] = {
    {SYS_open, SYS_openat, {AT_FDCWD, 1, 2, 3}},
    {SYS_stat, SYS_newfstatat, {AT_FDCWD, 1, 2}},
    {SYS_lstat, SYS_newfstatat, {AT_FDCWD, 1, 2, AT_SYMLINK_NOFOLLOW}},
    {SYS_access, SYS_faccessat2, {AT_FDCWD, 1, 2}},
    {SYS_faccessat, SYS_faccessat2, {1, 2, 3}},
    {SYS_readlink, SYS_readlinkat, {AT_FDCWD, 1, 2, 3}},
    {SYS_rename, SYS_renameat2, {AT_FDCWD, 1, AT_FDCWD, 2}},
    {SYS_renameat, SYS_renameat2, {1, 2, 3, 4}},
    {SYS_mkdir, SYS_mkdirat, {AT_FDCWD, 1, 2}},
    {SYS_rmdir, SYS_unlinkat, {AT_FDCWD, 1, AT_REMOVEDIR}},
    {SYS_unlink, SYS_unlinkat, {AT_FDCWD, 1}},
    {SYS_symlink, SYS_symlinkat, {1, AT_FDCWD, 2}},
    {SYS_chmod, SYS_fchmodat, {AT_FDCWD, 1, 2}},
    {SYS_chown, SYS_fchownat, {AT_FDCWD, 1, 2, 3}},
    {SYS_lchown, SYS_fchownat, {AT_FDCWD, 1, 2, 3, AT_SYMLINK_NOFOLLOW}},
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_FILES_H_
