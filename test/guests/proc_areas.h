// Parses /proc/PID/maps, smaps and status, for guest programs that inspect
// their own memory.
#ifndef SSI_TEST_GUESTS_PROC_AREAS_H_
#define SSI_TEST_GUESTS_PROC_AREAS_H_

#include <fcntl.h>

#include <string>
#include <vector>

#include "guest.h"

namespace guest {

constexpr std::size_t kPageBytes = 4096;

inline std::uintptr_t Number(const void* address) {
  return reinterpret_cast<std::uintptr_t>(address);
}

// Reads from the current offset to the end, `piece` bytes at a time.
inline std::string ReadRest(int fd, std::size_t piece = 1 << 16) {
  std::string text;
  std::string buffer(piece, '\0');
  for (long got = 0; (got = read(fd, buffer.data(), piece)) != 0;) {
    SSI_TRUE(got > 0);
    text.append(buffer, 0, static_cast<std::size_t>(got));
  }
  return text;
}

inline std::string ReadFile(const std::string& path, int directory = AT_FDCWD) {
  const int fd = SSI_OK(openat(directory, path.c_str(), O_RDONLY));
  std::string text = ReadRest(fd);
  SSI_OK(close(fd));
  return text;
}

struct Area {
  unsigned long start = 0;
  unsigned long end = 0;
  char permissions[5] = {};
  unsigned long offset = 0;
  unsigned major = 0;
  unsigned minor = 0;
  unsigned long inode = 0;
  std::string name;
};

// Parses maps or smaps. Every line must be well formed.
inline std::vector<Area> Areas(const std::string& text) {
  std::vector<Area> areas;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text.find('\n', at);
    SSI_TRUE(end != std::string::npos);
    const std::string line = text.substr(at, end - at);
    at = end + 1;
    if (line[0] >= 'A' && line[0] <= 'Z') {
      continue;
    }
    Area area;
    int name = 0;
    SSI_EQ(sscanf(line.c_str(), "%lx-%lx %4s %lx %x:%x %lu %n", &area.start,
                  &area.end, area.permissions, &area.offset, &area.major,
                  &area.minor, &area.inode, &name),
           7);
    area.name = line.substr(static_cast<std::size_t>(name));
    SSI_TRUE(areas.empty() || areas.back().end <= area.start);
    SSI_TRUE(area.name.empty() || name == 73);
    areas.push_back(area);
  }
  return areas;
}

// Returns the mapping that contains `address`, or an empty one.
inline Area AreaOf(const std::vector<Area>& areas, const void* address) {
  for (const Area& area : areas) {
    if (Number(address) >= area.start && Number(address) < area.end) {
      return area;
    }
  }
  return {};
}

// Returns the value of a line like "VmSize: 1234 kB", or -1.
inline long SizeOf(const std::string& text, const std::string& name) {
  const std::size_t at = ("\n" + text).find("\n" + name + ":");
  return at == std::string::npos ? -1
                                 : atol(text.c_str() + at + name.size() + 1);
}

}  // namespace guest

#endif  // SSI_TEST_GUESTS_PROC_AREAS_H_
