#include "state.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

namespace file_changes {

unsigned State::Below(std::size_t bound) {
  random = random * 6364136223846793005U + 1442695040888963407U;
  return static_cast<unsigned>((random >> 33) % bound);
}

std::string State::Bytes() {
  std::string bytes(1 + Below(OneOf({20, 300, 9000})), '\n');
  for (std::size_t i = 0; i + 1 < bytes.size(); ++i) {
    bytes[i] = static_cast<char>('a' + Below(26));
  }
  return bytes;
}

bool State::Observe(std::string_view call, long result) {
  const std::string text =
      result < 0 ? std::strerror(errno) : std::to_string(result);
  random ^= std::hash<std::string>()(text);
  (void)Below(1);
  trace += " " + std::string(call) + "=" + text;
  return result >= 0;
}

void State::ObserveContents(int fd) {
  std::string bytes(1 << 16, '\0');
  const ssize_t size = pread(fd, bytes.data(), bytes.size(), 0);
  if (Observe("pread", size)) {
    bytes.resize(size);
    Observe("hash", static_cast<long>(std::hash<std::string>()(bytes) >> 32));
  }
}

std::string State::CommonDirectory() {
  return OneOf({"./", "./", "../elsewhere/", "link/"});
}

std::string State::Name(char kind) {
  if (Below(30) == 0) {
    kind = OneOf({'f', 'd'});
  }
  return owner + kind +
         (kind == 'd' ? OneOf({"0", "1"}) : OneOf({"0", "1", " \xff"}));
}

Path State::RandomPath(char kind) {
  std::string path = CommonDirectory();
  for (int depth = OneOf({0, 0, 0, 0, 1, 1, 1, 2}); depth > 0; --depth) {
    path += Name('d') + "/";
  }
  path += Name(kind);
  trace += " " + path;
  return {AT_FDCWD,
          Below(5) == 0 ? std::filesystem::absolute(path).string() : path};
}

Path State::RandomPathAt(char kind) {
  if (Below(2) == 0) {
    return RandomPath(kind);
  }
  const unsigned slot = Below(directories.size());
  Path path{directories[slot], Name(kind)};
  trace += " dirfd" + std::to_string(slot) + "/" + path.name;
  return path;
}

void State::BeforeRemoval(const Path& path) {
  struct stat named {};
  if (!on_nfs ||
      fstatat(path.directory, path.c_str(), &named, AT_SYMLINK_NOFOLLOW) != 0) {
    return;
  }
  for (int& fd : files) {
    struct stat held {};
    if (fstat(fd, &held) == 0 && held.st_ino == named.st_ino) {
      close(std::exchange(fd, -1));
    }
  }
}

}  // namespace file_changes
