"""mappings.py HERE: prints which mappings of files below HERE, in the mount, are refused."""
import errno
import mmap
import os
import sys

here = sys.argv[1]


def mapped(name, mode, flags, kind):
    with open(f"{here}/{name}", "wb") as file:
        file.write(b"text")
    os.chmod(file.name, mode)
    try:
        with mmap.mmap(os.open(file.name, flags), 4, kind, mmap.PROT_READ) as memory:
            return memory[:].decode()
    except OSError as error:
        return errno.errorcode[error.errno]
    finally:
        os.unlink(file.name)


print(mapped("written", 0o644, os.O_RDWR, mmap.MAP_SHARED), mapped("read", 0o644, os.O_RDONLY, mmap.MAP_SHARED),
      mapped("constant", 0o444, os.O_RDONLY, mmap.MAP_SHARED), mapped("private", 0o644, os.O_RDONLY, mmap.MAP_PRIVATE))
