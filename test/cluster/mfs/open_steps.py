"""open_steps.py DIRECTORY ROUNDS: opens files there, and changes them before home learns of that.

What it prints must not depend on where it runs.
"""
import errno
import fcntl
import functools
import os
import shutil
import stat
import struct
import subprocess
import sys

top, rounds = sys.argv[1], int(sys.argv[2])


def put(path, text, mode=0o644):
    fd = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
    os.write(fd, text)
    os.close(fd)


def get(path):
    with open(path, "rb") as file:
        return file.read()


def error_of(call, *arguments):
    try:
        call(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return None


def warm_up():
    """The node executes opens itself only after a number of them."""
    for _ in range(40):
        put("warm", b"")


def inherited(fd, text=b""):
    """A child gets its descriptors at home."""
    code = f"import os; os.write(1, b'%r' % ((os.read({fd}, 99) if not {text} else os.write({fd}, {text})),))"
    return subprocess.run([sys.executable, "-S", "-c", code], pass_fds=[fd], check=True,
                          stdout=subprocess.PIPE).stdout


def after(*changes):
    put("a", b"first text")
    fd = os.open("a", os.O_RDWR)
    start = os.read(fd, 2)
    for change in changes:
        change()
    seen = fd, start, inherited(fd), os.lseek(fd, 0, os.SEEK_CUR), os.fstat(fd).st_nlink
    os.write(fd, b"!")
    text = os.pread(fd, 99, 0)
    os.close(fd)
    return seen, text, get("a") if os.access("a", os.R_OK) else None


def removed():
    return after(lambda: os.unlink("a"))


def renamed():
    return after(lambda: os.rename("a", "b")), get("b")


def replaced():
    return after(lambda: put("b", b"second"), lambda: os.rename("b", "a"))


def made_again():
    return after(lambda: os.unlink("a"), lambda: put("a", b"second"))


def made_unreadable():
    return after(lambda: os.chmod("a", 0))


def created_without_permissions():
    fd = os.open("a", os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_APPEND, 0)
    os.write(fd, b"one")
    written = inherited(fd, b"two")
    os.write(fd, b"three")
    fcntl.fcntl(fd, fcntl.F_SETFL, 0)
    os.lseek(fd, 0, os.SEEK_SET)
    os.write(fd, b"O")
    os.close(fd)
    mode = os.stat("a").st_mode
    os.chmod("a", 0o600)
    return written, oct(mode), get("a")


def duplicated():
    put("a", b"0123456789")
    fd = os.open("a", os.O_RDONLY)
    copy = fcntl.fcntl(fd, fcntl.F_DUPFD, 20)
    seen = copy, os.read(fd, 2), os.read(copy, 2), inherited(fd), os.read(copy, 2)
    flags = fcntl.fcntl(fd, fcntl.F_GETFD), fcntl.fcntl(copy, fcntl.F_GETFD), fcntl.fcntl(copy, fcntl.F_GETFL)
    os.close(fd)
    os.close(copy)
    return seen, flags


def errors():
    put("file", b"")
    os.mkdir("directory")
    os.symlink("missing", "dangling")
    os.symlink("loop", "loop")
    flags = os.O_RDONLY, os.O_WRONLY, os.O_DIRECTORY, os.O_NOFOLLOW, os.O_CREAT | os.O_EXCL, os.O_CREAT
    return [error_of(lambda: os.close(os.open(path, how, 0o600)))
            for path in ("file", "file/", "file/below", "directory", "dangling", "loop", "new/", "x" * 300)
            for how in flags], sorted(os.listdir())


def modes():
    before = os.umask(0o027)
    put("a", b"", 0o666)
    os.mkdir("d")
    os.umask(before)
    return [oct(os.stat(name).st_mode) for name in "ad"]


def listed_in_parts():
    for number in range(1200):
        put(f"a-rather-long-name-{number}", b"")
    entries = os.scandir()
    first = next(entries)
    for fd in os.pipe():
        os.close(fd)
    names = [first.name] + [entry.name for entry in entries]
    return len(names), len(set(names)), first.inode() == os.stat(first.name).st_ino


def executed_after_close():
    shutil.copy("/bin/true", "program")
    return subprocess.run(["./program"], check=False).returncode


def copied():
    os.makedirs("tree/below")
    put("tree/below/a", b"text" * 5000)
    shutil.copytree("tree", "copy")
    subprocess.run(["cp", "-r", "copy", "again"], check=True)
    return [(path, names, len(get(f"{path}/a")) if names else 0) for path, _, names in os.walk("again")]


def attributes():
    put("a", b"")
    os.mkdir("d")
    os.symlink("a", "link")
    os.symlink("missing", "dangling")
    acl = struct.pack("<I" + "HHi" * 3, 2, 1, 6, -1, 4, 4, -1, 32, 0, -1)
    names = "system.posix_acl_access", "system.posix_acl_default", "user.mine", "system.posix_acl"
    fds = [os.open(path, os.O_RDONLY) for path in "ad"]
    seen = []
    for file in ("a", "d", "link", "dangling", "a/below", *fds) * 3:
        for follows in {True, file in fds}:
            seen.append([error_of(functools.partial(os.listxattr, file, follow_symlinks=follows))])
            for name in names:
                seen.append([error_of(functools.partial(os.getxattr, file, name, follow_symlinks=follows)),
                             error_of(functools.partial(os.setxattr, file, name, acl, follow_symlinks=follows))])
    for fd in fds:
        os.close(fd)
    # Kernels differ in which of the two says that a file in the mount has no ACL.
    return str(seen).replace("ENODATA", "ENOTSUP")


def identity():
    info = os.stat("../kept")
    with open("../kept", "rb") as file:
        is_same = os.path.samestat(info, os.fstat(file.fileno()))
    return info.st_dev, info.st_ino, info.st_blksize, info.st_mtime_ns, stat.S_IMODE(info.st_mode), is_same


STEPS = (removed, renamed, replaced, made_again, made_unreadable, created_without_permissions, duplicated,
         errors, modes, listed_in_parts, executed_after_close, copied, attributes, identity)
for step in STEPS * rounds:
    os.mkdir(top + "/step")
    os.chdir(top + "/step")
    warm_up()
    print(step.__name__, step(), flush=True)
    os.chdir("/")
    shutil.rmtree(top + "/step")
