"""Counts CPUs while another thread lists the libraries, as threadpoolctl does."""
import ctypes
import os
import threading

listing, counted = threading.Event(), threading.Event()


def visit():
    listing.set()
    counted.wait()
    return 1


threading.Thread(target=ctypes.CDLL(None).dl_iterate_phdr,
                 args=(ctypes.CFUNCTYPE(ctypes.c_int)(visit), None)).start()
listing.wait()
print(os.cpu_count())
counted.set()
