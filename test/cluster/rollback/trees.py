"""Snapshots of directory trees, and their differences."""
import collections
import os
import stat
import zlib

OLD_TIMES = 10**9  # as in the guest: later times come from the clock


def describe(path, status, is_common_log):
    entry: dict[str, object] = {"mode": stat.filemode(status.st_mode)}
    if not stat.S_ISDIR(status.st_mode):
        entry["links"] = status.st_nlink
        if status.st_mtime < OLD_TIMES:
            entry["mtime"] = status.st_mtime_ns
    if stat.S_ISLNK(status.st_mode):
        return entry | {"target": os.readlink(path)}
    for name in os.listxattr(path):
        if name.startswith("user."):
            entry[name] = os.getxattr(path, name)
    if stat.S_ISREG(status.st_mode):
        data = path.read_bytes()
        entry["size"] = len(data)
        if is_common_log:
            # Only the lines of one writer have an order.
            lines = data.decode(errors="replace").splitlines()
            entry.update(collections.Counter(f"count of {x}" for x in lines))
            data = "".join(sorted(lines, key=lambda line: line[:1])).encode()
        entry["crc"] = zlib.crc32(data)
    return entry


def snapshot(root, common_logs=()):
    entries = {}
    first_names: dict[int, str] = {}
    for name in sorted(os.path.relpath(f"{parent}/{name}", root)
                       for parent, directories, files in os.walk(root)
                       for name in directories + files):
        path = root / name
        status = path.lstat()
        entries[name] = describe(path, status, path.name in common_logs)
        if first_names.setdefault(status.st_ino, name) != name:
            entries[name]["same inode as"] = first_names[status.st_ino]
    return entries


def differences(expected, found):
    for name in sorted(expected.keys() | found.keys()):
        want, got = expected.get(name), found.get(name)
        if want is None or got is None:
            yield f"{name!a} is {'missing' if got is None else 'unexpected'}"
        elif want != got:
            yield f"{name!a}: " + "; ".join([
                f"{key} is {got.get(key)!a}, not {want.get(key)!a}"
                for key in want | got if want.get(key) != got.get(key)][:4])
