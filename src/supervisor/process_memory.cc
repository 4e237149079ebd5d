#include "supervisor/process_memory.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <deque>

#include "process/kernel.h"
#include "process/memory/memory.h"
#include "process/procfs/proc_files.h"

namespace ssi {

namespace {

// The bytes from `address` to the end of its page, at most `size`.
std::size_t WithinPage(RemoteAddr address, std::size_t size) {
  return std::min<std::uint64_t>(size, kPageSize - Raw(address) % kPageSize);
}

// Reads one byte of each page.
bool CanReadAll(HostPid pid, RemoteAddr at, std::size_t length) {
  std::vector<MemoryRun> bytes;
  for (std::size_t done = 0; done < length;
       done += WithinPage(at + done, length - done)) {
    bytes.push_back({Raw(at) + done, 1});
  }
  std::vector<std::byte> unused(bytes.size());
  return ReadRuns(pid, bytes, unused).has_value();
}

}  // namespace

// One call suffices if the whole range is readable. A call that faults midway
// may or may not have copied part of an iovec (the man page promises neither),
// so the readable prefix is then found page by page.
std::size_t ProcessMemory::Read(RemoteAddr from, std::span<std::byte> into) {
  if (ReadMemoryPrefix(pid_, from, into) == into.size()) {
    return into.size();
  }
  std::size_t done = 0;
  while (done < into.size()) {
    auto piece =
        into.subspan(done, WithinPage(from + done, into.size() - done));
    auto read = [&] {
      return ReadMemoryPrefix(pid_, from + done, piece) == piece.size();
    };
    if (!read() && (!GrowStack(from + done) || !read())) {
      break;
    }
    done += piece.size();
  }
  return done;
}

std::size_t ProcessMemory::Write(RemoteAddr to,
                                 std::span<const std::byte> data) {
  if (WriteMemoryPrefix(pid_, to, data) == data.size()) {
    return data.size();
  }
  std::size_t done = 0;
  while (done < data.size()) {
    auto piece = data.subspan(done, WithinPage(to + done, data.size() - done));
    auto write = [&] {
      return WriteMemoryPrefix(pid_, to + done, piece) == piece.size();
    };
    if (!write() && (!GrowStack(to + done) || !write())) {
      break;
    }
    done += piece.size();
  }
  return done;
}

// A stack grows on access by its process or through /proc/PID/mem, but since
// Linux 6.5 not for process_vm_writev(2).
bool ProcessMemory::GrowStack(RemoteAddr at) const {
  auto memory = Open(ProcPath(pid_, "mem"), O_RDONLY);
  std::byte byte{};
  return memory &&
         ::pread(memory->get(), &byte, 1, static_cast<off_t>(Raw(at))) == 1;
}

// A finder holds an fd, so only the latest threads keep theirs.
const VmaFinder& ProcessMemory::Finder() {
  constexpr std::size_t kMaxFinders = 64;
  thread_local std::deque<std::weak_ptr<std::optional<VmaFinder>>> finders;
  if (vmas_->has_value()) {
    return **vmas_;
  }
  if (finders.size() == kMaxFinders) {
    if (const auto oldest = finders.front().lock()) {
      oldest->reset();
    }
    finders.pop_front();
  }
  finders.emplace_back(vmas_);
  return vmas_->emplace();
}

// Checks the mappings instead of writing, so it cannot race with a signal or
// with another thread's store, only with a change of mappings.
std::size_t ProcessMemory::Writable(RemoteAddr at, std::size_t length) {
  if (cache_ != nullptr) {
    return cache_->IsWritableIfReadable({Raw(at), length}) &&
                   CanReadAll(pid_, at, length)
               ? length
               : WritableWithoutQuery(at, length);
  }
  std::size_t done = 0;
  while (done < length) {
    auto vma = Finder().Query(pid_, Raw(at) + done);
    if (vma && !*vma && GrowStack(at + done)) {
      vma = Finder().Query(pid_, Raw(at) + done);
    }
    if (!vma) {
      return WritableWithoutQuery(at, length);
    }
    if (!*vma || ((*vma)->prot & PROT_WRITE) == 0) {
      return done;
    }
    done = std::min<std::uint64_t>(length, (*vma)->end - Raw(at));
  }
  return done;
}

// For kernels without PROCMAP_QUERY. A trial write would be faster, but could
// undo a store by another thread or process.
std::size_t ProcessMemory::WritableWithoutQuery(RemoteAddr at,
                                                std::size_t length) const {
  auto vmas = ReadVmaRanges(pid_);
  if (vmas && FindVma(*vmas, Raw(at)) == nullptr && GrowStack(at)) {
    vmas = ReadVmaRanges(pid_);
  }
  if (!vmas) {
    return length;
  }
  if (cache_ != nullptr) {
    cache_->Update(*vmas);
  }
  std::size_t done = 0;
  while (done < length) {
    const Vma* vma = FindVma(*vmas, Raw(at) + done);
    if (vma == nullptr || (vma->prot & PROT_WRITE) == 0) {
      break;
    }
    done = std::min<std::uint64_t>(length, vma->end - Raw(at));
  }
  return done;
}

}  // namespace ssi
