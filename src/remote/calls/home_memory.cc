#include "remote/calls/home_memory.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>

#include "process/kernel.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

constexpr std::uint64_t kMostParts = 1024;  // UIO_MAXIOV

std::uint64_t AddressIn(const void* pointer) {
  return reinterpret_cast<std::uint64_t>(pointer);
}

// Rows of local calls do not tell their arguments.
bool MayPoint(const supervisor::CallRow& row, std::size_t at) {
  using supervisor::ArgKind;
  switch (row.nr) {
    case SYS_rt_sigprocmask:
    case SYS_rt_sigaction:
      return at == 1 || at == 2;
    case SYS_nanosleep:
      return at <= 1;
    case SYS_clock_nanosleep:
      return at == 2 || at == 3;
    case SYS_mremap:
    case SYS_shmdt:
      return at == 0;
    default:
      return supervisor::IsOnMemory(row.nr)
                 ? at == 0
                 : row.args.at(at).kind >= ArgKind::kPath;
  }
}

}  // namespace

HomeMemory::HomeMemory(const ProcessImage& image) {
  for (const ImageArea& area : image.areas) {
    const auto file =
        std::ranges::find(image.files, area.file, &MappedFile::id);
    if (file != image.files.end() && file->at_home) {
      areas_.push_back({area.vma.start, area.vma.size()});
    }
  }
}

bool HomeMemory::Had(std::uint64_t address) const {
  const auto behind =
      std::ranges::upper_bound(areas_, address, {}, &MemoryRun::address);
  return behind != areas_.begin() &&
         address - behind[-1].address < behind[-1].size;
}

bool HomeMemory::Has(HostPid thread, std::uint64_t address) const {
  const auto vma = Had(address) ? vmas_.At(thread, address) : std::nullopt;
  return vma && vma->kind == Vma::Kind::kShared;
}

bool HomeMemory::IsInVector(HostPid thread, std::uint64_t at,
                            std::uint64_t count) const {
  std::vector<iovec> parts(std::min(count, kMostParts));
  ReadMemoryPrefix(thread, RemoteAddr{at},
                   std::as_writable_bytes(std::span(parts)));
  return Has(thread, at) || std::ranges::any_of(parts, [&](const iovec& part) {
           return Has(thread, AddressIn(part.iov_base));
         });
}

bool HomeMemory::IsInMessages(const Notification& call) const {
  const bool is_one = call.number == SYS_sendmsg || call.number == SYS_recvmsg;
  const std::uint64_t count = is_one ? 1 : std::min(call.args[2], kMostParts);
  for (std::uint64_t i = 0; i < count; ++i) {
    const auto one = ReadObject<msghdr>(
        call.thread, RemoteAddr{call.args[1] + i * sizeof(mmsghdr)});
    if (one &&
        (Has(call.thread, AddressIn(one->msg_name)) ||
         Has(call.thread, AddressIn(one->msg_control)) ||
         IsInVector(call.thread, AddressIn(one->msg_iov), one->msg_iovlen))) {
      return true;
    }
  }
  return false;
}

bool HomeMemory::IsNeededBy(const Notification& call) const {
  using supervisor::ArgKind;
  const auto* row = supervisor::FindCall(call.number);
  if (call.number == SYS_mmap) {
    return (call.args[3] & MAP_SHARED) != 0;
  }
  if (call.number == SYS_madvise && call.args[2] != MADV_REMOVE &&
      call.args[2] != MADV_POPULATE_READ &&
      call.args[2] != MADV_POPULATE_WRITE) {
    return false;  // the others leave its bytes as they are
  }
  if (row == nullptr || supervisor::IsOnListOfFutexes(call.number)) {
    return row != nullptr;
  }
  for (std::size_t at = 0; at < call.args.size(); ++at) {
    const supervisor::Arg& arg = row->args.at(at);
    const std::uint64_t value = call.args.at(at);
    if ((MayPoint(*row, at) && Has(call.thread, value)) ||
        (arg.kind == ArgKind::kVector &&
         IsInVector(call.thread, value, call.args.at(arg.ref))) ||
        (arg.kind == ArgKind::kMessages && IsInMessages(call))) {
      return true;
    }
  }
  return false;
}

}  // namespace ssi
