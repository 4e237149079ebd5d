// Counts the bytes that leave home when several guests read the same file.

#include <string>

#include <catch2/catch.hpp>

#include "hosts/hosts.h"

namespace ssi::test {
namespace {

TEST_CASE("a file crosses the network once for all readers on a node") {
  const HostCluster hosts({"a", "b"});
  // The pause is longer than a remote job without a cache is kept.
  const std::string sent = hosts.Must("a", R"sh(set -e
    head -c 32000000 /dev/urandom >ref
    sent() { awk '/eth0/ {print $10}' /proc/net/dev; }
    before=$(sent)
    ssirun sh -c 'for i in $(seq 8); do ssirun --on b md5sum ref & done; wait
      sleep 12
      for i in $(seq 8); do ssirun --on b md5sum ref; done' </dev/null >sums
    echo $((($(sent) - before) / 1000000)))sh");
  CHECK(std::stoi(sent) >= 32);
  CHECK(std::stoi(sent) < 40);
  CHECK(hosts.Must("a", "md5sum ref | grep -cxFf - sums") == "16\n");
}

}  // namespace
}  // namespace ssi::test
