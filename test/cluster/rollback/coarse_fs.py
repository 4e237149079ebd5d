"""coarse_fs.py DISK MOUNT FAULT shows DISK with times in whole seconds, as Lustre
does. While the file FAULT says "full", no file can grow. While it says "quota",
such writes are lost and only the next sync fails, as on NFS. If it says "slow",
the next sync or close takes seven seconds and removes it."""
import errno
import os
import pathlib
import sys
import time

import fusepy  # type: ignore

DISK, MOUNT, FAULT = sys.argv[1:]


class CoarseFs(fusepy.Operations):
    use_ns = True
    chmod, mkdir, rmdir, unlink = os.chmod, os.mkdir, os.rmdir, os.unlink
    readlink, open = os.readlink, os.open
    failed: set[int] = set()

    def __call__(self, operation, path, *args):
        return super().__call__(operation, DISK + (path or ""), *args)

    def getattr(self, path, fd=None):
        info = os.lstat(path)
        fields = {f"st_{name}": getattr(info, f"st_{name}")
                  for name in "mode ino nlink uid gid size blocks".split()}
        return fields | {f"st_{kind}time": info.st_mtime_ns // 10**9 * 10**9
                         for kind in "amc"}

    def readdir(self, path, fd):
        return [".", "..", *os.listdir(path)]

    def create(self, path, mode):
        return os.open(path, os.O_RDWR | os.O_CREAT, mode)

    def rename(self, path, to):
        os.rename(path, DISK + to)

    def symlink(self, path, target):
        os.symlink(target, path)

    def truncate(self, path, size, fd=None):
        os.truncate(path, size)

    def utimens(self, path, times):
        os.utime(path, ns=times)

    def read(self, path, size, offset, fd):
        return os.pread(fd, size, offset)

    def write(self, path, data, offset, fd):
        if not os.path.exists(FAULT) or offset + len(data) <= os.fstat(fd).st_size:
            return os.pwrite(fd, data, offset)
        if pathlib.Path(FAULT).read_text() == "full":
            raise fusepy.FuseOSError(errno.ENOSPC)
        self.failed.add(fd)
        return len(data)

    def flush(self, path, fd):
        if os.path.exists(FAULT) and pathlib.Path(FAULT).read_text() == "slow":
            os.unlink(FAULT)
            time.sleep(7)
        if fd in self.failed:
            self.failed.remove(fd)
            raise fusepy.FuseOSError(errno.EDQUOT)

    def fsync(self, path, only_data, fd):
        self.flush(path, fd)

    def release(self, path, fd):
        os.close(fd)


fusepy.FUSE(CoarseFs(), MOUNT, foreground=True, nothreads=True, use_ino=True,
            big_writes=True, attr_timeout=0, entry_timeout=0)
