#include "remote/body/robust_locks.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdint>

#include "process/memory/memory.h"
#include "process/robust_list.h"

namespace ssi {

namespace {

// The lowest bit of a link marks a priority-inheritance futex.
constexpr std::uint64_t EntryOf(std::uint64_t link) {
  return link & ~std::uint64_t{1};
}

void Renumber(HostPid here, HomePid tid, RemoteAddr lock) {
  auto word = ReadObject<std::uint32_t>(here, lock);
  if (!word ||
      (*word & FUTEX_TID_MASK) != static_cast<std::uint32_t>(Raw(tid))) {
    return;
  }
  // Always set FUTEX_WAITERS, or a thread that started waiting after the read
  // above would never be woken.
  const std::uint32_t renumbered = (*word & FUTEX_OWNER_DIED) | FUTEX_WAITERS |
                                   static_cast<std::uint32_t>(Raw(here));
  (void)WriteObject(here, lock, renumbered);
}

}  // namespace

void RenumberRobustLocks(HostPid here, HomePid tid) {
  std::uint64_t head = 0;
  std::size_t size = 0;
  if (::syscall(SYS_get_robust_list, Raw(here), &head, &size) != 0) {
    return;
  }
  auto list = ReadObject<RobustList>(here, RemoteAddr{head});
  if (!list) {
    return;
  }
  std::uint64_t entry = EntryOf(list->first);
  for (int i = 0; i < ROBUST_LIST_LIMIT && entry != head && entry != 0; ++i) {
    Renumber(here, tid, RemoteAddr{entry + list->word_offset});
    entry =
        EntryOf(ReadObject<std::uint64_t>(here, RemoteAddr{entry}).value_or(0));
  }
  if (list->pending != 0) {
    Renumber(here, tid, RemoteAddr{EntryOf(list->pending) + list->word_offset});
  }
}

}  // namespace ssi
