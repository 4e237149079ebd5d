// The memory of a process, here of this one.
#include "supervisor/process_memory.h"

#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>

#include <catch2/catch.hpp>

#include "unit/supervisor/round_trip.h"

namespace ssi::supervisor {
namespace {

constexpr std::size_t kPage = 4096;

TEST_CASE("the writable extent is known before writing", "[memory]") {
  ProcessMemory memory(HostPid{::getpid()});
  EdgePage edge;
  RemoteAddr last{Word(edge.Last(100))};
  CHECK(memory.Writable(last, 50) == 50);
  CHECK(memory.WritableWithoutQuery(last, 50) == 50);
  CHECK(memory.WritableWithoutQuery(last, 1000) == 100);
  CHECK(memory.WritableWithoutQuery(RemoteAddr{Word(edge.Bad())}, 1) == 0);
  CHECK(memory.Writable(last, 1000) == 100);
  CHECK(memory.Writable(RemoteAddr{Word(edge.Bad())}, 1) == 0);
  REQUIRE(::mprotect(edge.Last(kPage), kPage, PROT_READ) == 0);
  CHECK(memory.Writable(last, 50) == 0);
  CHECK(memory.WritableWithoutQuery(last, 50) == 0);
  CHECK(memory.AllWritable(std::array<GuestRange, 2>{
            {{RemoteAddr{Word(&memory)}, 8}, {last, 8}}}) == 8);
}

TEST_CASE("with a cache, only a notified change rereads the mappings",
          "[memory]") {
  const HostPid self{::getpid()};
  ProtectionCache cache;
  ProcessMemory memory(self, &cache);
  EdgePage edge;
  const RemoteAddr page{Word(edge.Last(kPage))};
  CHECK(memory.Writable(page, kPage) == kPage);
  CHECK(memory.Writable(page, kPage + 1) == kPage);
  REQUIRE(::mprotect(edge.Last(kPage), kPage, PROT_READ) == 0);
  CHECK(memory.Writable(page, kPage) == kPage);
  cache.OnCall({0, self, SYS_mprotect, {Raw(page), kPage, PROT_READ}, {}});
  CHECK(memory.Writable(page, kPage) == 0);
}

TEST_CASE("a stack grows for what is read into it", "[memory]") {
  constexpr std::size_t kRoom = 1024 * kPage;
  auto* room = static_cast<std::byte*>(
      ::mmap(nullptr, kRoom, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  REQUIRE(room != MAP_FAILED);
  REQUIRE(::munmap(room, kRoom) == 0);
  std::byte* top = room + kRoom - kPage;
  REQUIRE(::mmap(top, kPage, PROT_READ | PROT_WRITE,
                 MAP_PRIVATE | MAP_ANONYMOUS | MAP_GROWSDOWN | MAP_FIXED, -1,
                 0) == top);
  ProcessMemory memory(HostPid{::getpid()});
  RemoteAddr below{Word(top - 20 * kPage)};
  CHECK(memory.WritableWithoutQuery(below + 10 * kPage, 10) == 10);
  CHECK(memory.Writable(below, 10) == 10);
  std::array<std::byte, 10> bytes{};
  bytes.fill(std::byte{7});
  below = RemoteAddr{Word(top - 100 * kPage)};
  CHECK(memory.Write(below, bytes) == bytes.size());
  CHECK(top[-100 * static_cast<long>(kPage)] == std::byte{7});
  below = RemoteAddr{Word(top - 200 * kPage)};
  CHECK(memory.Read(below, bytes) == bytes.size());
  CHECK(bytes[0] == std::byte{0});
  CHECK(::munmap(top - 200 * kPage, 201 * kPage) == 0);
}

}  // namespace
}  // namespace ssi::supervisor
