// Runs a build and a pool of Python under `ssirun --wide` on four hosts. Only
// home has their files.
#include <set>
#include <string>

#include <catch2/catch.hpp>

#include "hosts/hosts.h"

namespace ssi::test {
namespace {

class WideHosts : public Hosts {
 public:
  // Eight CPUs: each host declares the same two.
  WideHosts() : Hosts({"a", "b", "c", "d"}) {
    Must("a",
         "ssictl init && ssid --cpus 0-1 --owner share && "
         "ssictl up b c d --ssid 'cpus=0-1 owner=share'");
    REQUIRE(Must("a", "ssirun --wide nproc") == "8\n");
  }

  // Returns the output of `line`, whose `program` must be seen on all other
  // hosts.
  [[nodiscard]] std::string RunEverywhere(const std::string& line,
                                          const std::string& program) const {
    const std::set<std::string> others = {"b", "c", "d"};
    std::set<std::string> seen;
    Child job(On("a", "(" + line + ") >out 2>err; echo $? >status"));
    REQUIRE(Eventually(
        [&] {
          for (const auto& host : others) {
            if (!seen.contains(host) && IsOn(host, program)) {
              seen.insert(host);
            }
          }
          return seen == others || !Read("a", "/home/user/status").empty();
        },
        std::chrono::seconds(150)));
    CHECK(Describe(job.Wait(std::chrono::seconds(150))) == "exit 0");
    CHECK(Must("a", "cat err status") == "0\n");
    CHECK(seen == others);
    return Must("a", "cat out");
  }
};

TEST_CASE("a wide make builds the native program on four hosts") {
  const WideHosts hosts;
  hosts.Must("a", R"sh(set -e; mkdir project; cd project
    cat >part.h <<'END'
extern "C" int printf(const char*, ...);
template <int N> static unsigned Mix(unsigned x) {
  for (unsigned i = 0; i < x % 64; ++i) x = x * (2 * N + PART) + (x >> N % 13);
  if constexpr (N < 512) x = Mix<2 * N>(x) ^ Mix<2 * N + 1>(x + 1);
  return x;
}
static volatile unsigned seed = PART;
static int printed = printf("%u\n", Mix<1>(seed));
END
    for i in $(seq 24); do printf '#define PART %s\n#include "part.h"\n' $i >p$i.cc; done
    echo 'int main() {}' >main.cc
    cat >Makefile <<'END'
CXXFLAGS = -std=c++17 -O2
program: $(sort $(patsubst %.cc,%.o,$(wildcard *.cc))) ; $(CXX) -o $@ $^
END
    cp -r . ../native)sh");
  const std::string results = " && ./program && sha256sum program *.o";
  const auto native = hosts.Run("a", "cd native && make -sj2" + results,
                                std::chrono::seconds(150));
  REQUIRE(Describe(native.status) == "exit 0");
  CHECK(hosts.RunEverywhere("cd project && ssirun --wide make -s" + results,
                            "cc1plus") == native.out);
}

TEST_CASE("a wide Pool computes the native results on four hosts") {
  const WideHosts hosts;
  hosts.Must("a", R"sh(head -c 100000 /dev/urandom >input; cat >pool.py <<'END'
import hashlib, multiprocessing, pathlib
def work(number):
    digest = pathlib.Path("input").read_bytes()[number:]
    for _ in range(1_000_000):
        digest = hashlib.sha256(digest).digest()
    pathlib.Path(f"result{number}").write_bytes(digest)
    return digest.hex()
if __name__ == "__main__":
    with multiprocessing.Pool() as pool:
        pathlib.Path("workers").write_text(str(len(multiprocessing.active_children())))
        print(*pool.map(work, range(32)))
END)sh");
  const std::string job = "python3 pool.py && sha256sum result* && rm result*";
  const std::string native = hosts.Must("a", job);
  CHECK(hosts.RunEverywhere("ssirun --wide " + job, "python3") == native);
  CHECK(hosts.Must("a", "cat workers") == "8");
}

}  // namespace
}  // namespace ssi::test
