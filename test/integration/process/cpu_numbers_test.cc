#include "process/cpu/cpu_numbers.h"

#include <dlfcn.h>
#include <sched.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "process/libc_symbols.h"
#include "process/memory/vmas.h"

namespace ssi {
namespace {

std::uint64_t AddressOf(const char* name) {
  return reinterpret_cast<std::uint64_t>(::dlsym(RTLD_DEFAULT, name));
}

ProcessImage ImageWithOwnLibc() {
  ProcessImage image;
  image.files.emplace_back().path = "/lib/libc.so.6";
  ImageArea& area = image.areas.emplace_back();
  area.file = image.files[0].id;
  const auto vmas = ReadVmaRanges(HostPid{::getpid()});
  REQUIRE(vmas);
  for (const Vma& vma : *vmas) {
    if (vma.start <= AddressOf("sched_getcpu")) {
      area.vma = vma;
    }
  }
  return image;
}

TEST_CASE("functions of the C library are found where dlsym finds them") {
  const auto memory = MemoryFile::Open(HostPid{::getpid()});
  REQUIRE(memory);
  const char* name = GENERATE("sched_getcpu", "getppid", "sched_getcp");
  CHECK(FindLibcFunction(*memory, ImageWithOwnLibc(), name).value().address ==
        AddressOf(name));
}

TEST_CASE("sched_getcpu stays below the number of home's CPUs") {
  ProcessImage image = ImageWithOwnLibc();
  cpu_set_t allowed;
  REQUIRE(::sched_getaffinity(0, sizeof allowed, &allowed) == 0);
  for (const std::uint32_t count : {1U, ConfiguredCpus()}) {
    image.home_cpu_count = count;
    REQUIRE(BoundCpuNumbers(HostPid{::getpid()}, image));
    for (unsigned cpu = 0; cpu < ConfiguredCpus(); ++cpu) {
      cpu_set_t one{};
      CPU_SET(cpu, &one);
      if (::sched_setaffinity(0, sizeof one, &one) == 0) {
        CHECK(::sched_getcpu() == static_cast<int>(cpu % count));
      }
    }
  }
  REQUIRE(::sched_setaffinity(0, sizeof allowed, &allowed) == 0);
}

}  // namespace

}  // namespace ssi
