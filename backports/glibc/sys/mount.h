// Replaces the C library's header, which before glibc 2.36 lacks the new mount
// API (fsopen(2) and related calls) and conflicts with <linux/mount.h>.
#ifndef SSI_BACKPORTS_SYS_MOUNT_H_
#define SSI_BACKPORTS_SYS_MOUNT_H_

#include <fcntl.h>
#include <linux/mount.h>
#include <sys/syscall.h>
#include <unistd.h>

#define MNT_FORCE 1
#define MNT_DETACH 2
#define UMOUNT_NOFOLLOW 8

__BEGIN_DECLS
int mount(const char* source, const char* target, const char* type,
          unsigned long flags, const void* data) __THROW;
int umount(const char* target) __THROW;
int umount2(const char* target, int flags) __THROW;
__END_DECLS

static inline int fsopen(const char* type, unsigned flags) {
  return (int)syscall(__NR_fsopen, type, flags);
}

static inline int fsconfig(int fd, unsigned command, const char* key,
                           const void* value, int aux) {
  return (int)syscall(__NR_fsconfig, fd, command, key, value, aux);
}

static inline int fsmount(int fd, unsigned flags, unsigned attributes) {
  return (int)syscall(__NR_fsmount, fd, flags, attributes);
}

static inline int open_tree(int directory, const char* path, unsigned flags) {
  return (int)syscall(__NR_open_tree, directory, path, flags);
}

static inline int mount_setattr(int directory, const char* path, unsigned flags,
                                struct mount_attr* attributes, size_t size) {
  return (int)syscall(__NR_mount_setattr, directory, path, flags, attributes,
                      size);
}

#endif  // SSI_BACKPORTS_SYS_MOUNT_H_
