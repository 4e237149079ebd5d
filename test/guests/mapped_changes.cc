// A mapping shows what another process has written to its file.
// Usage: mapped_changes shared|private BYTES pwrite|store|held|deleted
//
// The writer is a child that stays at home. With "held" it has the file mapped
// throughout; with "deleted" the mapped name is removed, and it writes by
// another link.

#include <fcntl.h>
#include <sys/socket.h>

#include <string_view>

#include "staged.h"

namespace {

using Word = volatile long;
std::size_t size = 0;

Word* MapFile(const char* name, int access, int type) {
  const int fd = SSI_OK(open(name, access));
  auto* mapped = guest::MapOrFail<Word>(
      size, PROT_READ | (access == O_RDWR ? PROT_WRITE : 0), type, fd);
  SSI_OK(close(fd));
  return mapped;
}

void Unmap(Word* mapped) {
  SSI_OK(munmap(const_cast<long*>(mapped), size));
}

void Serve(int socket, std::string_view how) {
  Word* held = how == "held" ? MapFile("link", O_RDWR, MAP_SHARED) : nullptr;
  for (long value = 0; read(socket, &value, sizeof value) > 0;) {
    if (held != nullptr) {
      *held = value;
    } else if (how == "store") {
      Word* mapped = MapFile("link", O_RDWR, MAP_SHARED);
      *mapped = value;
      Unmap(mapped);
    } else {
      const int fd = SSI_OK(open("link", O_WRONLY));
      SSI_EQ(pwrite(fd, &value, sizeof value, 0), sizeof value);
      SSI_OK(close(fd));
    }
    SSI_EQ(write(socket, "", 1), 1);
  }
}

void HaveWritten(int socket, long value) {
  SSI_EQ(write(socket, &value, sizeof value), sizeof value);
  SSI_EQ(read(socket, &value, 1), 1);
}

}  // namespace

int main(int, char** argv) {
  const int type = strcmp(argv[1], "shared") == 0 ? MAP_SHARED : MAP_PRIVATE;
  size = atol(argv[2]);
  const std::string_view how = argv[3];
  SSI_OK(close(SSI_OK(creat("data", 0600))));
  SSI_OK(truncate("data", static_cast<off_t>(size)));
  SSI_OK(link("data", "link"));
  int pair[2];
  SSI_OK(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
  const pid_t writer = guest::Fork([&] {
    close(pair[0]);
    Serve(pair[1], how);
  });
  HaveWritten(pair[0], 1);
  Word* mapped = MapFile("data", O_RDONLY, type);
  if (how == "deleted") {
    SSI_OK(unlink("data"));
  }
  guest::Stage("ready");
  SSI_EQ(*mapped, 1);
  guest::Stage("away");
  HaveWritten(pair[0], 2);
  SSI_EQ(*mapped, 2);
  Unmap(mapped);
  HaveWritten(pair[0], 3);
  mapped = MapFile("link", O_RDONLY, type);
  SSI_EQ(*mapped, 3);
  Unmap(mapped);
  close(pair[0]);
  SSI_EQ(guest::Reap(writer), 0);
  unlink("data");
  SSI_OK(unlink("link"));
  guest::Stage("done");
}
