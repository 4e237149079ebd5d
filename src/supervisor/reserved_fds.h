// The fd range that ssi reserves in a guest's local process. If the program
// uses an fd in this range, that file is accessed at home. Used by the seccomp
// filter, FileMapper and the fast path, including its freestanding handler.
#ifndef SSI_SUPERVISOR_RESERVED_FDS_H_
#define SSI_SUPERVISOR_RESERVED_FDS_H_

namespace ssi::supervisor {

constexpr int kFirstReservedFd = 1000;
// Each is open for one injected call only. Fast path calls cannot reach them.
constexpr int kMmapFd = 1022;
constexpr int kSharedPageFd = 1023;

constexpr bool IsReservedFd(int fd) {
  return kFirstReservedFd <= fd && fd <= kSharedPageFd;
}

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_RESERVED_FDS_H_
