// Operations on open files.

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

#include "../guest.h"
#include "operations.h"

namespace consistency {
namespace {

long SomeLength() {
  if (!OneIn(12)) {
    return 1 + Random(16);
  }
  return OneIn(4) ? 9000 : 600;
}

long WriteAndExec(int fd, long count) {
  const pid_t child = guest::Fork([&] {
    SSI_EXPECT(write(fd, model.buffer.data(), count * kWord), count * kWord);
    SSI_MUST(execl("/proc/self/exe", "consistency", "--verify",
                   std::to_string(fd).c_str(),
                   std::to_string(model.buffer[count - 1]).c_str(), nullptr));
  });
  return guest::Reap(child) == 0 ? count * kWord : 0;
}

long MakeTransfer(Feature how, int fd, long from, long count) {
  auto* bytes = reinterpret_cast<char*>(model.buffer.data());
  const std::size_t size = count * kWord;
  const std::array<iovec, 2> halves{
      {{bytes, size / 2}, {bytes + size / 2, size / 2}}};
  switch (how) {
    case kRead:
      return read(fd, bytes, size);
    case kStatic:
      return readv(fd, halves.data(), halves.size());
    case kPread:
      return pread(fd, bytes, size, from * kWord);
    case kPwrite:
      return pwrite(fd, bytes, size, from * kWord);
    case kWritev:
      return writev(fd, halves.data(), halves.size());
    case kExec:
      return WriteAndExec(fd, count);
    default:
      return write(fd, bytes, size);
  }
}

int FlagsFor(Feature how) {
  switch (how) {
    case kAppend:
      return O_WRONLY | O_APPEND;
    case kExec:
      return O_RDWR;
    default:
      return Writes(how) ? O_WRONLY : O_RDONLY;
  }
}

void Transfer(Feature how, int slot) {
  Description& open = *model.holder->open[slot];
  File* file = open.file;
  const int fd = model.holder->fd[slot];
  long from = how == kAppend ? file->size : SomePlace(file);
  const long asked = SomeLength();
  const bool uses_position = how != kPread && how != kPwrite;
  if (uses_position && how != kAppend) {
    if (OneIn(2)) {
      from = open.position;
    } else {
      SSI_EXPECT(lseek(fd, from * kWord, SEEK_SET), from * kWord);
    }
    open.position = from;
  }
  const long count = std::clamp(
      (Writes(how) ? file->base + kSlack : file->size) - from, 0L, asked);
  if (!Writes(how)) {
    model.now.file = file;
    // Only static files are read with readv, so call counts tell them apart.
    const Feature call =
        how == kRead && file->id < kStaticFiles ? kStatic : how;
    SSI_EXPECT(MakeTransfer(call, fd, from, asked), count * kWord);
    Compare(file, from, count);
  } else if (count > 0) {
    PrepareWrite(how, file, from, count);
    SSI_EXPECT(MakeTransfer(how, fd, from, count), count * kWord);
  }
  if (uses_position) {
    open.position = from + count;
  }
}

// SCM_RIGHTS. A descriptor waits in the socket until its receiver happens to
// draw kReceive.
void Pass(Feature how, int slot) {
  constexpr std::size_t kMaxInFlight = 4;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  iovec byte{model.buffer.data(), 1};
  msghdr message{nullptr, 0, &byte, 1, control.data(), control.size(), 0};
  auto* head = reinterpret_cast<cmsghdr*>(control.data());
  head->cmsg_len = CMSG_LEN(sizeof(int));
  head->cmsg_level = SOL_SOCKET;
  head->cmsg_type = SCM_RIGHTS;
  const int to = how == kSend ? Random(kProcesses) : model.now.process;
  auto& queue = model.in_flight[to];
  Description* open = model.holder->open[slot];
  int fd = model.holder->fd[slot];
  if (how == kSend && open != nullptr && queue.size() < kMaxInFlight) {
    memcpy(CMSG_DATA(head), &fd, sizeof fd);
    Record(how, open->file);
    SSI_EXPECT(sendmsg(kMailboxes + 2 * to + 1, &message, 0), 1);
    queue.push_back(open);
    if (OneIn(2)) {
      SetSlot(slot, nullptr, -1);
    }
  } else if (how == kReceive && !queue.empty()) {
    SSI_EXPECT(recvmsg(kMailboxes + 2 * to, &message, MSG_DONTWAIT), 1);
    memcpy(&fd, CMSG_DATA(head), sizeof fd);
    SetSlot(slot, queue.front(), fd);
    queue.pop_front();
  }
}

void Truncate() {
  const int slot = SomeSlot(O_WRONLY);
  File* file = model.holder->open[slot]->file;
  file->size = file->base + (OneIn(2) ? Random(1000) : 0);
  Record(kTruncate, file, file->size, file->base + kSlack);
  SSI_DO(ftruncate(model.holder->fd[slot], file->size * kWord));
}

void UseOpenSlot(Feature what, int slot) {
  Description* open = model.holder->open[slot];
  const int fd = model.holder->fd[slot];
  if (open == nullptr) {
    return;
  }
  model.now.file = open->file;
  struct stat info {};
  if (what == kDup) {
    SetSlot(Random(kSlots), open, SSI_DO(dup(fd)));
  } else if (what == kFsync) {
    SSI_DO(fsync(fd));
  } else {
    SSI_DO(fstat(fd, &info));
    SSI_EXPECT(info.st_size, open->file->size * kWord);
  }
}

}  // namespace

void SetSlot(int slot, Description* description, long fd) {
  Process& process = *model.holder;
  if (process.open[slot] != nullptr) {
    SSI_DO(close(process.fd[slot]));
  }
  process.open[slot] = description;
  process.fd[slot] = static_cast<int>(fd);
  if (description != nullptr && slot != kTemporary) {
    process.recent_slot = slot;
    Record(model.now.what == kReceive ? kReceive : kOpen, description->file);
  }
}

int OpenSlot(int slot, int flags) {
  const int name = SomeName();
  if (model.names[name] == nullptr) {
    Create(name);
  }
  SetSlot(slot, Describe(model.names[name], flags),
          SSI_DO(open(PathOf(name).c_str(), flags)));
  return slot;
}

int SomeSlot(int flags) {
  if ((OneIn(5) && model.enabled[kReopen]) ||
      (flags != O_RDONLY && !model.enabled[kKeepWriters])) {
    return OpenSlot(kTemporary, flags);
  }
  const int first = Random(kSlots);
  // The first round looks for the file that was written last.
  for (int i = OneIn(4) ? kSlots : 0; i < 2 * kSlots; ++i) {
    const int slot = (first + i) % kSlots;
    const Description* open = model.holder->open[slot];
    if (open == nullptr || (i < kSlots && open->file != model.focus.file)) {
      continue;
    }
    if (open->flags == flags ||
        (open->flags == O_RDWR && (flags & O_APPEND) == 0 && !OneIn(4))) {
      return slot;
    }
  }
  return OpenSlot(Random(kSlots), flags);
}

void CheckLastWrite() {
  const Event& last = model.focus;
  const long count = std::min(last.to, last.file->size) - last.from;
  for (int i = 0; i < kSlots && count > 0; ++i) {
    const int slot = (model.holder->recent_slot + i) % kSlots;
    const Description* open = model.holder->open[slot];
    if (open != nullptr && open->file == last.file &&
        (open->flags & O_ACCMODE) != O_WRONLY) {
      model.now.what = kPread;
      model.now.file = last.file;
      SSI_EXPECT(MakeTransfer(kPread, model.holder->fd[slot], last.from, count),
                 count * kWord);
      Compare(last.file, last.from, count);
      return;
    }
  }
}

void PrimeCache() {
  Transfer(kRead, OpenSlot(Random(kSlots), O_RDONLY));
}

void SendAndClose(int slot) {
  Pass(kSend, slot);
  SetSlot(slot, nullptr, -1);
}

int VerifyAfterExec(int fd, std::uint64_t last_stamp) {
  const long at = static_cast<long>(last_stamp & 0xffffffff) * kWord;
  std::uint64_t word = 0;
  SSI_EQ(lseek(fd, 0, SEEK_CUR), at + kWord);
  SSI_EQ(pread(fd, &word, kWord, at), kWord);
  SSI_EQ(word, last_stamp);
  return 0;
}

void OperateOnDescriptors(Feature what) {
  constexpr std::array kFlags = {O_RDONLY, O_RDONLY, O_RDWR, O_WRONLY,
                                 O_WRONLY | O_APPEND};
  const int slot =
      OneIn(3) || what == kOpen ? Random(kSlots) : model.holder->recent_slot;
  switch (what) {
    case kSend:
    case kReceive:
      Pass(what, slot);
      break;
    case kOpen:
      OpenSlot(slot, kFlags[Random(model.enabled[kKeepWriters] ? 5 : 2)]);
      break;
    case kClose:
      SetSlot(slot, nullptr, -1);
      break;
    case kDup:
    case kFsync:
    case kFstat:
      UseOpenSlot(what, slot);
      break;
    case kTruncate:
      Truncate();
      break;
    case kStatic:
      Transfer(what, OpenStaticFile(OneIn(4) ? slot : kTemporary));
      break;
    default:
      Transfer(what, SomeSlot(FlagsFor(what)));
  }
}

}  // namespace consistency
