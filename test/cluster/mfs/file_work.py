"""file_work.py ROUNDS DIRECTORY...: creates, appends to, reads, lists and removes a file in each.

If ROUNDS is a path, it goes on until that file exists in the first directory.
"""
import itertools
import os
import sys

rounds, directories = sys.argv[1], sys.argv[2:]


def put(path, flags, text):
    fd = os.open(path, os.O_WRONLY | flags, 0o644)
    os.write(fd, text)
    os.close(fd)


for number in range(int(rounds)) if rounds.isdigit() else itertools.count():
    for top in directories:
        path = top + "/file"
        put(path, os.O_CREAT | os.O_EXCL, b"old")
        put(path, os.O_TRUNC, b"%d" % number)
        put(path, os.O_APPEND, b"+")
        fd = os.open(path, os.O_RDONLY)
        assert os.read(fd, 99) == b"%d+" % number
        os.close(fd)
        os.unlink(path)
        names = os.listdir(top)
        assert "file" not in names
        if rounds in names:
            sys.exit(0)
