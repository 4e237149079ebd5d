// An interpreter that looks at its own memory in /proc: the same answers at
// home, away and hopping.
#include <catch2/catch.hpp>

#include "cluster/programs/words.h"
#include "support/modes.h"

namespace ssi::test {
namespace {

// How much of which files it maps, and that its size goes with what it takes.
constexpr const char* kLook = R"(
import array, sys
def mapped():
    files = {}
    for line in open('/proc/self/maps'):
        area, rights, _, device, inode, *name = line.split(None, 5)
        start, end = (int(x, 16) for x in area.split('-'))
        if inode != '0':
            file = (name[0].strip(), device, inode, rights[3])
            files[file] = files.get(file, 0) + end - start
    return sorted(files.items())
def resident():
    return int(open('/proc/self/statm').read().split()[1]) * 4096
first, total = mapped(), 0
word = array.array('B', b'hello')
for i in range(int(sys.argv[1])):
    before = resident()
    much = bytearray(b'x') * (32 << 20)
    grown = resident() - before
    # A move in between takes pages of files away, or brings them.
    assert 20 << 20 < grown < 44 << 20, grown
    del much
    with open('/proc/self/mem', 'r+b', 0) as memory:
        memory.seek(word.buffer_info()[0])
        assert memory.read(5) == word.tobytes()
        memory.seek(word.buffer_info()[0])
        memory.write(b'%05d' % i)
        assert word.tobytes() == b'%05d' % i
    for j in range(300000):
        total = (total * 31 + j) % 1000003
    assert mapped() == first
print(total, *first, sep='\n')
)";

TEST_CASE("python3 looks at its own memory") {
  CheckInAllModes([](double scale) {
    return Program{.name = "own_memory",
                   .command = {"python3", "-I", "-c", kLook, Count(scale, 20)}};
  });
}

}  // namespace
}  // namespace ssi::test
