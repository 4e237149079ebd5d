// Writes to files of home that the program does not wait for.
//
// Home says which descriptors are of files that take all bytes at once. Writes
// to those go home as frames without an answer; a thread there makes them, and
// what the process says next waits for that (deputy/deputy_writes.cc).
#include <sys/syscall.h>

#include <cstdint>
#include <span>
#include <vector>

#include "process/memory.h"
#include "process/posted_write.h"
#include "remote/away_calls.h"
#include "remote/file_uses.h"

namespace ssi {

// Before a call that changes what is under a number, or how it is written to.
void AwayCalls::ForgetPosted(const FileUse& used) {
  switch (used.use) {
    case FileUse::Use::kClose:
      parts_.writes.Forget(used.first, used.second);
      return;
    case FileUse::Use::kDuplicate:
      parts_.writes.Forget(used.copy, used.copy);
      return;
    case FileUse::Use::kFlags:
      parts_.writes.Forget(used.first, used.first);
      return;
    case FileUse::Use::kLimit:
      parts_.writes.Forget(0, kLastNumber);
      return;
    default:
      return;
  }
}

// False where home has to make it, and be waited for.
bool AwayCalls::PostWrite(const Notification& call) {
  constexpr std::uint64_t kMost = 64000;  // goes in one part
  const bool positioned = call.number == SYS_pwrite64;
  const std::uint64_t size = call.args[2];
  if ((call.number != SYS_write && !positioned) || size == 0 || size > kMost ||
      rest_ || (positioned && static_cast<std::int64_t>(call.args[3]) < 0)) {
    return false;
  }
  const int number = static_cast<int>(call.args[0]);
  const auto answer = parts_.writes.For(number, size);
  if (answer == PostedWrites::Answer::kAsk) {
    hooks_.ask_to_post(number);
  }
  if (answer != PostedWrites::Answer::kPost) {
    return false;
  }
  std::vector<std::byte> data(size);
  if (!ReadMemory(parts_.thread_id, RemoteAddr{call.args[1]}, data)) {
    return false;
  }
  PostedWrite head;
  head.number = number;
  head.offset = positioned ? call.args[3] : PostedWrite::kAtPosition;
  hooks_.post(head, data);
  ++current_->answered_here;
  Answer(static_cast<std::int64_t>(size));
  return true;
}

}  // namespace ssi
