// Operations on mapped files and shared memory.

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <unistd.h>

#include <algorithm>

#include "../guest.h"
#include "operations.h"

namespace consistency {
namespace {

void Unmap(Mapping& mapping) {
  if (mapping.file != nullptr) {
    Record(kUnmap, mapping.file);
    SSI_DO(munmap(const_cast<std::uint64_t*>(mapping.words),
                  mapping.file->base * kWord));
    mapping = {};
  }
}

void* MakeMapping(Feature how, const File& file, int fd) {
  if (how == kSystemV) {
    return shmat(model.segment_id, nullptr, 0);
  }
  const int shared = MAP_SHARED | (fd < 0 ? MAP_ANONYMOUS : 0);
  return mmap(nullptr, file.base * kWord,
              PROT_READ | (how == kMapWritable ? PROT_WRITE : 0),
              how == kMapPrivate ? MAP_PRIVATE : shared, fd, 0);
}

// Word by word: memcpy would use vector instructions, which bring a process
// home.
void Touch(Feature how) {
  auto is_usable = [how](const Mapping& mapping) {
    return mapping.file != nullptr && (how == kLoad || mapping.is_writable);
  };
  auto& mappings = model.holder->mappings;
  const Mapping* mapping = &mappings[Random(kMappings)];
  for (int i = OneIn(4) ? kMappings : 0; i < kMappings; ++i) {
    if (mappings[i].file == model.focus.file && is_usable(mappings[i])) {
      mapping = &mappings[i];
    }
  }
  if (!is_usable(*mapping)) {
    return;
  }
  const long from = std::min(SomePlace(mapping->file), mapping->file->base - 8);
  const long count = 1 + Random(8);
  if (how == kStore) {
    PrepareWrite(how, mapping->file, from, count);
    for (long i = 0; model.acting && i < count; ++i) {
      mapping->words[from + i] = model.buffer[i];
    }
  } else {
    for (long i = 0; model.acting && i < count; ++i) {
      model.buffer[i] = mapping->words[from + i];
    }
    Compare(mapping->file, from, count);
  }
}

// Makes memory without a name, maps it, and keeps a descriptor, which may be
// read-only.
void NewMemory(Feature kind) {
  const std::string name = "/ssi-consistency-" + std::to_string(getpid());
  const auto fd = static_cast<int>(
      SSI_DO(kind == kMemfd
                 ? memfd_create("", 0)
                 : shm_open(name.c_str(), O_RDWR | O_CREAT | O_EXCL, 0600)));
  const int flags = kind == kPosixShm && OneIn(2) ? O_RDONLY : O_RDWR;
  const long kept =
      SSI_DO(flags == O_RDONLY ? shm_open(name.c_str(), flags, 0) : dup(fd));
  if (kind == kPosixShm) {
    SSI_DO(shm_unlink(name.c_str()));
  }
  File* file = NewFile();
  SSI_DO(ftruncate(fd, file->base * kWord));
  Map(kMapWritable, file, fd);
  SSI_DO(close(fd));
  SetSlot(Random(kSlots), Describe(file, flags), kept);
  model.focus = {.file = file};
}

void MapSomeFile(Feature how) {
  const int flags = how == kMapWritable ? O_RDWR : O_RDONLY;
  const int slot = OneIn(2) ? OpenSlot(kTemporary, flags) : SomeSlot(flags);
  Map(how, model.holder->open[slot]->file, model.holder->fd[slot]);
}

}  // namespace

void Map(Feature how, File* file, int fd) {
  Mapping& mapping = model.holder->mappings[Random(kMappings)];
  Unmap(mapping);
  Record(how, file);
  const long address =
      SSI_DO(reinterpret_cast<long>(MakeMapping(how, *file, fd)));
  mapping = {file, how == kMapWritable || how == kSystemV,
             reinterpret_cast<std::uint64_t*>(address)};
  if (model.acting && !model.is_native && model.me > 0) {
    guest::Pace(
        30);  // if that took it home, it can be sent away again meanwhile
  }
}

void OperateOnMemory(Feature what) {
  switch (what) {
    case kStore:
    case kLoad:
      Touch(what);
      break;
    case kUnmap:
      Unmap(model.holder->mappings[Random(kMappings)]);
      break;
    case kPosixShm:
    case kMemfd:
      NewMemory(what);
      break;
    case kSystemV:
      Map(what, model.segment, -1);
      break;
    default:
      MapSomeFile(what);
  }
}

}  // namespace consistency
