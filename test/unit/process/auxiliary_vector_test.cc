#include "process/procfs/auxiliary_vector.h"

#include <elf.h>
#include <sys/auxv.h>
#include <unistd.h>

#include <array>
#include <string>

#include <catch2/catch.hpp>

namespace ssi {
namespace {

TEST_CASE("auxiliary vector: values by type, as getauxval(3) has them") {
  auto own = AuxiliaryVector::Read(HostPid{::getpid()});
  CHECK(own.Value(AT_RANDOM) == ::getauxval(AT_RANDOM));
  CHECK(own.Value(AT_ENTRY) == ::getauxval(AT_ENTRY));
  CHECK(own.Value(AT_PAGESZ) == 4096);
}

TEST_CASE("auxiliary vector: during an exec, values that are not there yet") {
  std::array<Elf64_auxv_t, 2> entries{};
  auto text = [&entries](std::size_t count) {
    return std::string(reinterpret_cast<const char*>(entries.data()),
                       count * sizeof entries[0]);
  };
  CHECK(AuxiliaryVector(text(1)).Value(AT_RANDOM) == 0);
  entries[0] = {AT_ENTRY, {0x1000}};
  AuxiliaryVector begun(text(2));
  CHECK(begun.Value(AT_ENTRY) == 0x1000);
  CHECK(begun.Value(AT_RANDOM) == 0);
  CHECK(AuxiliaryVector("").Value(AT_RANDOM) == 0);
}

}  // namespace
}  // namespace ssi
