// Part of the LD_PRELOAD library for CRIU (hidden_areas_module.cc). CRIU
// restores the owners of deleted files and of sockets. In a project directory
// it has saved the overflow id for their group, which chown(2) rejects. They
// then keep the group that their directory gives them.
#include <errno.h>
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

extern "C" {

[[gnu::visibility("default")]] int fchownat(int fd, const char* file,
                                            uid_t owner, gid_t group,
                                            int flag) noexcept {
  const auto known = [](unsigned id) {
    constexpr unsigned kOverflowId = 65534;
    return id == kOverflowId ? ~0U : id;
  };
  long result = syscall(SYS_fchownat, fd, file, owner, group, flag);
  if (result != 0 && errno == EINVAL) {
    result = syscall(SYS_fchownat, fd, file, known(owner), known(group), flag);
  }
  return static_cast<int>(result);
}

[[gnu::visibility("default")]] int fchown(int fd, uid_t owner,
                                          gid_t group) noexcept {
  return fchownat(fd, "", owner, group, AT_EMPTY_PATH);
}

}  // extern "C"
