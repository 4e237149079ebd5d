#include "remote/memory/shared_mappings.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>

#include "process/kernel.h"
#include "supervisor/shared_memory.h"

namespace ssi {

namespace {

constexpr std::uint64_t kMaxIovecs = 1024;  // UIO_MAXIOV

std::uint64_t AddressIn(const void* pointer) {
  return reinterpret_cast<std::uint64_t>(pointer);
}

// The syscall table does not describe the arguments of local syscalls.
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
      return supervisor::MayUseSharedMemory(row.nr)
                 ? at == 0
                 : row.args.at(at).kind >= ArgKind::kPath;
  }
}

bool ChangesMappings(const Notification& call) {
  return call.number == SYS_mremap || call.number == SYS_shmdt ||
         call.number == SYS_remap_file_pages ||
         (call.number == SYS_madvise && call.args[2] == MADV_REMOVE);
}

}  // namespace

Status SharedMappings::Join(const ProcessImage& image, SharedMemoryUser& user) {
  for (const ImageArea& area : image.areas) {
    const auto file =
        std::ranges::find(image.files, area.file, &MappedFile::id);
    if (file != image.files.end() && file->at_home) {
      SSI_ASSIGN(RemoteJobMemory::Ownership * ownership,
                 job_memory_.Join(*file, user));
      areas_.push_back(
          {{area.vma.start, area.vma.size()}, file->id, ownership});
      if (ownership->state == RemoteJobMemory::State::kCoherent) {
        coherent_.acquires = true;
        coherent_.releases |= !file->shared;
      }
    }
  }
  return {};
}

Result<UniqueFd> SharedMappings::Open(const MappedFile& file) const {
  const auto area = std::ranges::find(areas_, file.id, &Area::file);
  return area == areas_.end()
             ? Fail(ErrorCode::kProtocol, "file {} is not mapped", file.id)
             : RemoteJobMemory::Open(*area->ownership, file);
}

bool SharedMappings::AnyInTransit() const {
  return std::ranges::any_of(
      areas_, [](const Area& area) { return area.ownership->IsMoving(); });
}

bool SharedMappings::AnyOwnedHere() const {
  return AnyInTransit() || std::ranges::any_of(areas_, [](const Area& area) {
           return area.ownership->state == RemoteJobMemory::State::kHere;
         });
}

void SharedMappings::CountSlowedCalls(int calls) const {
  for (const Area& area : areas_) {
    job_memory_.CountSlowedCalls(*area.ownership, calls);
  }
}

std::vector<MemoryRun> SharedMappings::Runs() const {
  std::vector<MemoryRun> runs;
  std::ranges::transform(areas_, std::back_inserter(runs), &Area::run);
  return runs;
}

const SharedMappings::Area* SharedMappings::Find(std::uint64_t address) const {
  const auto behind = std::ranges::upper_bound(
      areas_, address, {}, [](const Area& area) { return area.run.address; });
  return behind != areas_.begin() &&
                 address - behind[-1].run.address < behind[-1].run.size
             ? &behind[-1]
             : nullptr;
}

SharedMappings::Use SharedMappings::At(HostPid thread,
                                       std::uint64_t address) const {
  using State = RemoteJobMemory::State;
  const Area* area = Find(address);
  if (area == nullptr || !vmas_.Contains(thread, address)) {
    return {};
  }
  const State state = area->ownership->state;
  return {area->ownership->IsMoving() ? Bytes::kMoving
          : state == State::kHere     ? Bytes::kHere
          : state == State::kCoherent ? Bytes::kCoherent
                                      : Bytes::kAtHome,
          area->ownership};
}

void SharedMappings::AddVector(HostPid thread, std::uint64_t at,
                               std::uint64_t count,
                               std::vector<std::uint64_t>& pointers) {
  std::vector<iovec> parts(std::min(count, kMaxIovecs));
  ReadMemoryPrefix(thread, RemoteAddr{at},
                   std::as_writable_bytes(std::span(parts)));
  pointers.push_back(at);
  for (const iovec& part : parts) {
    pointers.push_back(AddressIn(part.iov_base));
  }
}

void SharedMappings::AddMessages(const Notification& call,
                                 std::vector<std::uint64_t>& pointers) {
  const bool is_one = call.number == SYS_sendmsg || call.number == SYS_recvmsg;
  const std::uint64_t count = is_one ? 1 : std::min(call.args[2], kMaxIovecs);
  for (std::uint64_t i = 0; i < count; ++i) {
    if (const auto one = ReadObject<msghdr>(
            call.thread, RemoteAddr{call.args[1] + i * sizeof(mmsghdr)})) {
      pointers.push_back(AddressIn(one->msg_name));
      pointers.push_back(AddressIn(one->msg_control));
      AddVector(call.thread, AddressIn(one->msg_iov), one->msg_iovlen,
                pointers);
    }
  }
}

bool SharedMappings::MapsFileElsewhere(const Notification& call) const {
  if (call.number != SYS_mmap || call.args[2] != PROT_READ ||
      call.args[3] != MAP_SHARED) {
    return false;
  }
  const auto vmas = ReadVmaRanges(call.thread);
  return vmas && std::ranges::all_of(areas_, [&vmas](const Area& area) {
           const Vma* vma = FindVma(*vmas, area.run.address);
           return vma != nullptr &&
                  vma->end >= area.run.address + area.run.size;
         });
}

SharedMappings::Use SharedMappings::UseBy(const Notification& call) const {
  using supervisor::ArgKind;
  const auto* row = supervisor::FindCall(call.number);
  if (row == nullptr ||
      (call.number == SYS_mmap && (call.args[3] & MAP_SHARED) == 0) ||
      (call.number == SYS_madvise && call.args[2] != MADV_REMOVE &&
       call.args[2] != MADV_POPULATE_READ &&
       call.args[2] != MADV_POPULATE_WRITE)) {
    return {};  // these do not affect the contents
  }
  if (call.number == SYS_mmap || supervisor::TakesFutexList(call.number)) {
    return {Bytes::kOnlyHome};
  }
  std::vector<std::uint64_t> pointers;
  for (std::size_t at = 0; at < call.args.size(); ++at) {
    const supervisor::Arg& arg = row->args.at(at);
    if (MayPoint(*row, at)) {
      pointers.push_back(call.args.at(at));
    }
    if (arg.kind == ArgKind::kVector) {
      AddVector(call.thread, call.args.at(at), call.args.at(arg.ref), pointers);
    } else if (arg.kind == ArgKind::kMessages) {
      AddMessages(call, pointers);
    }
  }
  Use most;
  for (const std::uint64_t pointer : pointers) {
    const Use use = At(call.thread, pointer);
    most = use.bytes > most.bytes ? use : most;
  }
  return most.ownership != nullptr && ChangesMappings(call)
             ? Use{Bytes::kOnlyHome}
             : most;
}

}  // namespace ssi
