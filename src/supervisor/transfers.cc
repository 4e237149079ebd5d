#include "supervisor/transfers.h"

#include <sys/socket.h>
#include <sys/syscall.h>

#include <array>

#include "supervisor/iovec.h"

namespace ssi::supervisor {

namespace {

std::uint64_t FlagsOf(int nr, const CallArgs& args) {
  return args[nr == SYS_sendmsg || nr == SYS_recvmsg ? 2 : 3];
}

}  // namespace

bool SendsAll(int nr) {
  return nr == SYS_write || nr == SYS_writev || nr == SYS_sendto ||
         nr == SYS_sendmsg;
}

bool ReceivesAll(int nr, const CallArgs& args) {
  constexpr std::uint64_t kTested = MSG_WAITALL | MSG_PEEK | MSG_DONTWAIT;
  return (nr == SYS_recvfrom || nr == SYS_recvmsg) &&
         (FlagsOf(nr, args) & kTested) == MSG_WAITALL;
}

std::vector<GuestRange> RangesOfTransfer(int nr, const CallArgs& args,
                                         GuestMemory& memory) {
  if (!SendsAll(nr) && !ReceivesAll(nr, args)) {
    return {};
  }
  if (nr == SYS_write || nr == SYS_sendto || nr == SYS_recvfrom) {
    return {{RemoteAddr{args[1]}, args[2]}};
  }
  RemoteAddr vectors{args[1]};
  std::uint64_t count = args[2];
  if (nr != SYS_writev) {
    KernelMessage message;
    auto bytes = std::as_writable_bytes(std::span(&message, 1));
    if (memory.Read(vectors, bytes) != bytes.size()) {
      return {};
    }
    vectors = RemoteAddr{message.vectors};
    count = message.vector_count;
  }
  std::vector<GuestRange> ranges;
  if (count <= kMaxVectors &&
      ReadVectors(memory, vectors, count, ranges) < count) {
    ranges.clear();
  }
  return ranges;
}

PartOfTransfer ContinuationCall(int nr, const CallArgs& args,
                                const GuestRange& part) {
  CallArgs made{args[0], Raw(part.address), part.length};
  if (nr == SYS_write || nr == SYS_writev) {
    return {SYS_write, made};
  }
  bool sends = SendsAll(nr);
  std::uint64_t flags = FlagsOf(nr, args);
  // The address was sent with the first part. A connection that has closed
  // since then is not yet an error.
  made[3] =
      sends ? (flags & ~std::uint64_t{MSG_FASTOPEN}) | MSG_NOSIGNAL : flags;
  return {sends ? SYS_sendto : SYS_recvfrom, made};
}

}  // namespace ssi::supervisor
