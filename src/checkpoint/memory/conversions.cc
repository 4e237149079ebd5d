#include "checkpoint/memory/conversions.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "base/unique_fd.h"
#include "checkpoint/processes/held_process.h"
#include "migration/memory/page_reader.h"
#include "process/memory/memory.h"
#include "process/memory/page_scan.h"
#include "process/procfs/proc_files.h"

namespace ssi::checkpoint {

namespace {

namespace fs = std::filesystem;

constexpr std::size_t kPageSize = 4096;
constexpr std::size_t kPiece = std::size_t{1} << 20;

// Receives an offset into a mapping and the bytes there.
using TakeBytes =
    std::function<Status(std::uint64_t, std::span<const std::byte>)>;

// Passes on only non-zero pages; the others may never have been allocated.
Status TakeContents(std::uint64_t at, std::span<const std::byte> piece,
                    const TakeBytes& take) {
  std::size_t begin = 0;  // start of the current run of non-zero pages
  for (std::size_t page = 0; page < piece.size(); page += kPageSize) {
    if (IsZero(piece.subspan(page, kPageSize))) {
      if (begin < page) {
        SSI_TRY(take(at + begin, piece.subspan(begin, page - begin)));
      }
      begin = page + kPageSize;
    }
  }
  return begin < piece.size() ? take(at + begin, piece.subspan(begin))
                              : Status();
}

// Reads all non-zero pages. Skips pages past EOF, which are inaccessible.
Status ReadArea(const ProcessMapping& from, const TakeBytes& take) {
  SSI_ASSIGN(MemoryFile memory, MemoryFile::Open(from.pid));
  std::vector<std::byte> buffer(kPiece);
  for (std::uint64_t at = 0; at < from.area.size();) {
    std::size_t size = std::min<std::uint64_t>(kPiece, from.area.size() - at);
    std::span piece(buffer.data(), size);
    if (!memory.Read(RemoteAddr{from.area.start + at}, piece)) {
      piece = piece.first(kPageSize);
      if (!memory.Read(RemoteAddr{from.area.start + at}, piece)) {
        at += kPageSize;
        continue;
      }
    }
    SSI_TRY(TakeContents(at, piece, take));
    at += piece.size();
  }
  return {};
}

// Reads the modified pages of a private mapping, including zero pages, since
// the file would otherwise show through.
Status ReadWritten(const ProcessMapping& from, const TakeBytes& take) {
  SSI_ASSIGN(auto scanner, PageScanner::Open(from.pid));
  ScannedPages pages;
  SSI_TRY(scanner.Scan(from.area, pages));
  SSI_ASSIGN(MemoryFile memory, MemoryFile::Open(from.pid));
  std::vector<std::byte> buffer;
  for (const auto& run : pages.contents) {
    for (std::uint64_t done = 0; done < run.size; done += buffer.size()) {
      buffer.resize(std::min<std::uint64_t>(kPiece, run.size - done));
      SSI_TRY(memory.Read(RemoteAddr{run.address + done}, buffer));
      SSI_TRY(take(run.address + done - from.area.start, buffer));
    }
  }
  return {};
}

// CRIU touches the first page of code. In anonymous memory that would create a
// page of zeros, which would then count as modified and hide the file's.
Status ReadWrittenAndFirstCode(const ProcessMapping& from,
                               const TakeBytes& take) {
  if ((from.area.prot & PROT_EXEC) != 0) {
    ProcessMapping first = from;
    first.area.end = first.area.start + kPageSize;
    SSI_TRY(ReadArea(first, take));
  }
  return ReadWritten(from, take);
}

using ReadBytes = Status (*)(const ProcessMapping&, const TakeBytes&);

// Replaces `one` with a private mapping of `fd` (anonymous if negative) that
// holds the data that `read` yields.
Status RemapPrivate(HeldProcess& process, const ProcessMapping& one,
                    ReadBytes read, int fd) {
  const bool of_file = fd >= 0;
  SSI_ASSIGN(RemoteAddr fresh,
             process.Map(RemoteAddr{0}, one.area.size(), PROT_READ | PROT_WRITE,
                         MAP_PRIVATE | (of_file ? 0 : MAP_ANONYMOUS), fd,
                         of_file ? one.area.offset : 0));
  SSI_TRY(read(
      one, [&one, fresh](std::uint64_t at, std::span<const std::byte> bytes) {
        return WriteMemory(one.pid, fresh + at, bytes);
      }));
  return process.Replace(fresh, one.area.size(), one.area.prot,
                         RemoteAddr{one.area.start});
}

Status MakeAnonymous(const ProcessMapping& one, ReadBytes read) {
  SSI_ASSIGN(auto process, HeldProcess::Hold(one.pid));
  return RemapPrivate(*process, one, read, -1);
}

// Undoes MakeAnonymous: maps `file` again, keeping the modified pages.
Status RemapFilePrivate(const ProcessMapping& one, const std::string& file) {
  SSI_ASSIGN(auto process, HeldProcess::Hold(one.pid));
  SSI_ASSIGN(int fd, process->Open(file, O_RDONLY));
  SSI_TRY(RemapPrivate(*process, one, ReadWritten, fd));
  return process->Close(fd);
}

bool Covers(const Vma& area, const Vma& other) {
  return area.offset <= other.offset &&
         area.offset + area.size() >= other.offset + other.size();
}

// Copies the mapped parts of a file to the same offsets in `fd`.
Status Fill(int fd, const SharedMappingGroup& areas) {
  std::uint64_t end = 0;
  for (const auto& one : areas) {
    end = std::max(end, one.area.offset + one.area.size());
  }
  if (::ftruncate(fd, static_cast<off_t>(end)) != 0) {
    return FailErrno(errno, "set the length of shared memory");
  }
  auto write = [fd](std::uint64_t at, std::span<const std::byte> bytes) {
    return ::pwrite(fd, bytes.data(), bytes.size(), static_cast<off_t>(at)) ==
                   static_cast<ssize_t>(bytes.size())
               ? Status()
               : FailErrno(errno, "fill shared memory");
  };
  for (auto one = areas.begin(); one != areas.end(); ++one) {
    if (std::any_of(areas.begin(), one, [one](const auto& before) {
          return Covers(before.area, one->area);
        })) {
      continue;  // already copied
    }
    SSI_TRY(ReadArea(*one, [&write, offset = one->area.offset](std::uint64_t at,
                                                               auto bytes) {
      return write(offset + at, bytes);
    }));
  }
  return {};
}

// The path is valid both in this process and in the job.
std::string NameOf(HostPid pid, int fd) {
  return FdPath(pid, fd);
}

Status MapOver(HostPid pid, const Vma& area, const std::string& file) {
  SSI_ASSIGN(auto process, HeldProcess::Hold(pid));
  // Prefer O_RDWR: a mapping of a read-only fd can never become writable.
  auto fd = process->Open(file, O_RDWR);
  if (!fd && (area.prot & PROT_WRITE) == 0) {
    fd = process->Open(file, O_RDONLY);
  }
  if (!fd) {
    return std::unexpected(fd.error());
  }
  SSI_TRY(process->Map(RemoteAddr{area.start}, area.size(), area.prot,
                       MAP_SHARED | MAP_FIXED, *fd, area.offset));
  return process->Close(*fd);
}

Status MapOverAll(const SharedMappingGroup& areas, const std::string& file) {
  for (const auto& one : areas) {
    SSI_TRY(MapOver(one.pid, one.area, file));
  }
  return {};
}

// Moves the memory to a memfd, which the first process holds open until all
// have mapped it.
Status MakeSharedMemory(const SharedMappingGroup& areas) {
  HostPid first = areas.front().pid;
  int fd = -1;
  {
    SSI_ASSIGN(auto process, HeldProcess::Hold(first));
    SSI_ASSIGN(fd, process->MakeMemFd());
  }
  auto memory = Open(NameOf(first, fd), O_RDWR);
  auto done =
      memory ? Fill(memory->get(), areas) : std::unexpected(memory.error());
  if (done) {
    done = MapOverAll(areas, NameOf(first, fd));
  }
  SSI_ASSIGN(auto process, HeldProcess::Hold(first));
  SSI_TRY(process->Close(fd));
  return done;
}

// A temporary file, on a tmpfs if possible, that is unlinked on destruction.
class NamedFile {
 public:
  static Result<NamedFile> Make() {
    constexpr const char* kMemory = "/dev/shm";
    std::string name =
        (::access(kMemory, W_OK) == 0 ? fs::path(kMemory)
                                      : fs::temp_directory_path()) /
        "ssi-XXXXXX";
    UniqueFd fd(::mkostemp(name.data(), O_CLOEXEC));
    if (!fd.valid()) {
      return FailErrno(errno, "create {}", name);
    }
    return NamedFile(std::move(name), std::move(fd));
  }
  ~NamedFile() {
    if (fd_.valid()) {
      ::unlink(name_.c_str());
    }
  }
  NamedFile(NamedFile&& other) noexcept = default;
  NamedFile& operator=(NamedFile&&) = delete;
  NamedFile(const NamedFile&) = delete;
  NamedFile& operator=(const NamedFile&) = delete;

  [[nodiscard]] int fd() const { return fd_.get(); }
  [[nodiscard]] const std::string& name() const { return name_; }

 private:
  NamedFile(std::string name, UniqueFd fd)
      : name_(std::move(name)), fd_(std::move(fd)) {}

  std::string name_;
  UniqueFd fd_;
};

// On success the first process has a complete copy open; on failure, none.
Status CopyToOpenFile(const UnmappedMemory& memory) {
  SSI_ASSIGN(NamedFile file, NamedFile::Make());
  SSI_TRY(Fill(file.fd(), memory.areas));
  SSI_ASSIGN(auto process, HeldProcess::Hold(memory.areas.front().pid));
  SSI_ASSIGN(int fd, process->Open(file.name(), O_RDWR));
  if (fd != memory.fd) {
    SSI_TRY(process->Close(fd));
    return Fail(ErrorCode::kRetry, "a process of the job has opened a file");
  }
  return {};
}

// Keeps the address range reserved.
Status Unmap(const ProcessMapping& one) {
  SSI_ASSIGN(auto process, HeldProcess::Hold(one.pid));
  SSI_TRY(process->Map(RemoteAddr{one.area.start}, one.area.size(), PROT_NONE,
                       MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED,
                       -1, 0));
  return {};
}

Status MakeRepair(const Repair& repair) {
  const std::string file = NameOf(HostPid{repair.fd_pid()}, repair.fd());
  if (repair.closes() && ::access(file.c_str(), F_OK) != 0) {
    return {};  // the memory was never unmapped
  }
  Vma area;
  area.start = repair.address();
  area.end = repair.address() + repair.length();
  area.offset = repair.offset();
  area.prot = static_cast<std::uint8_t>(repair.protection());
  return repair.is_private()
             ? RemapFilePrivate({HostPid{repair.pid()}, area}, file)
             : MapOver(HostPid{repair.pid()}, area, file);
}

}  // namespace

Status RemapByPath(const std::vector<Renamed>& areas) {
  for (const auto& [one, name] : areas) {
    SSI_TRY(MapOver(one.pid, one.area, name));
  }
  return {};
}

Status Convert(const ConversionPlan& plan) {
  for (const auto& one : plan.own) {
    SSI_TRY(MakeAnonymous(one, ReadArea));
  }
  for (const auto& one : plan.partly_own) {
    SSI_TRY(MakeAnonymous(one, ReadWrittenAndFirstCode));
  }
  for (const auto& areas : plan.shared) {
    SSI_TRY(MakeSharedMemory(areas));
  }
  for (const auto& memory : plan.aside) {
    if (memory.fd >= 0) {
      SSI_TRY(CopyToOpenFile(memory));
    }
    for (const auto& one : memory.areas) {
      SSI_TRY(Unmap(one));
    }
  }
  return {};
}

Status MakeRepairs(const Repairs& repairs) {
  Status status;
  auto note = [&status](const Status& done) {
    if (status && !done) {
      status = done;
    }
  };
  std::set<std::pair<pid_t, int>> unneeded;
  for (const auto& repair : repairs) {
    note(MakeRepair(repair));
    if (repair.closes()) {
      unneeded.emplace(repair.fd_pid(), repair.fd());
    }
  }
  for (const auto& [pid, fd] : unneeded) {
    if (::access(NameOf(HostPid{pid}, fd).c_str(), F_OK) == 0) {
      auto process = HeldProcess::Hold(HostPid{pid});
      note(process ? (*process)->Close(fd) : std::unexpected(process.error()));
    }
  }
  return status;
}

}  // namespace ssi::checkpoint
