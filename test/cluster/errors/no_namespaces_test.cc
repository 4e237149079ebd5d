// Tests nodes that deny namespaces in various ways and that have their own pids
// and clocks.
#include <catch2/catch.hpp>

#include "cluster/errors/errors_support.h"
#include "cluster/errors/extra_node.h"
#include "cluster/guests/plain_node.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Catch::Contains;

const std::string kWithoutProgram =
    std::string(SSI_BIN_DIR) + "/../tests/without";

// Threads that hand a lock round with time limits, a child, and a timer.
const CommandLine kPythonAtWork = {"python3", "-c", R"(
import hashlib, os, queue, signal, threading, time
results = queue.Queue()
def work(n):
    h = b"%d" % n
    for _ in range(60000):
        h = hashlib.md5(h).digest()
    results.put((n, h.hex(), os.readlink("/proc/thread-self") ==
                 "%d/task/%d" % (os.getpid(), threading.get_native_id())))
for n in range(3):
    threading.Thread(target=work, args=(n,)).start()
print(sorted(results.get(timeout=60) for _ in range(3)))
began = time.monotonic()
print(threading.Event().wait(0.05), 0.05 <= time.monotonic() - began < 60)
child = os.fork() or os._exit(7)
print(os.waitpid(child, 0)[1] >> 8)
signal.signal(signal.SIGUSR1, lambda *_: print("heard"))
os.kill(os.getpid(), signal.SIGUSR1)
)"};

// `setting`: a line for a shell that may change the machine's limits.
ExtraNode::Plan MachineWhere(const std::string& setting,
                             const std::string& without) {
  ExtraNode::Plan plan;
  plan.under = {"unshare",
                "--map-current-user",
                "--keep-caps",
                "--pid",
                "--kill-child",
                "--mount-proc",
                "--time",
                "--monotonic",
                "7000",
                "--boottime",
                "9000",
                "sh",
                "-c",
                setting + " && exec \"$@\"",
                "sh"};
  if (!without.empty()) {
    plan.under.insert(plan.under.end(), {kWithoutProgram, without});
  }
  return plan;
}

// The same bytes, from a body below the node's daemon, without a call at home.
void CheckComputesThere(const Cluster& cluster, const ExtraNode& node,
                        const CommandLine& command) {
  INFO(command[0]);
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  const std::string stats = cluster.directory() + "/stats";
  const pid_t daemon = ChildrenOf(node.pid()).at(0);
  auto bodies = [daemon] {
    return Cluster::BodiesBelow(daemon).size();
  };
  REQUIRE(Eventually([&] { return bodies() == 0; }, 20s));
  Job job(cluster, {"--on", "n2", "--stats", stats}, command, spawn);
  CHECK(Eventually([&] { return bodies() > 0; }, 30s));
  CHECK(Describe(job.front().Wait(90s)) == "exit 0");
  CHECK(ReadAllOf(spawn.err) == "");
  CHECK(ReadAllOf(spawn.out) == NativeOutput(command));
  CHECK_THAT(ReadAllOf(stats), !Contains("\"to\": \"n1\""));
}

struct Refusal {
  std::string name;
  std::string setting;
  std::string without;
  std::string sandbox;
};

TEST_CASE("a node that refuses namespaces takes guests", "[sample][errors]") {
  SkipTestWithoutLandlock();
  const std::string limit = "echo 0 >/proc/sys/user/max_";
  const auto refusal = GENERATE_COPY(values<Refusal>(
      {{"by a sysctl", limit + "user_namespaces", "", "landlock"},
       {"no rights in them", "true", "mount", "landlock"},
       {"in a container", "true",
        "user_namespace,mount,pidfd_getfd,kcmp,userfaultfd", "landlock"},
       {"only those of networks", limit + "net_namespaces", "",
        "few-namespaces"},
       {"without Landlock", limit + "user_namespaces", "landlock", "filter"}}));
  DYNAMIC_SECTION(refusal.name) {
    Cluster cluster(1);
    auto plan = MachineWhere(refusal.setting, refusal.without);
    if (refusal.sandbox == "filter") {
      plan.options = {"--weak-sandbox"};
    }
    const ExtraNode node(cluster, plan);
    node.AwaitUp();
    CHECK(Eventually(
        [&] {
          return cluster.Ssictl({"nodes"}).out.ends_with(" " + refusal.sandbox +
                                                         "\n");
        },
        15s));
    CheckComputesThere(cluster, node, kPythonAtWork);
    CheckComputesThere(cluster, node,
                       {std::string(SSI_GUEST_DIR) + "/own_numbers", "0.5"});
  }
}

TEST_CASE("a cluster on one machine that has no namespaces",
          "[sample][errors]") {
  const TemporaryDirectory directory;
  auto run = [&directory](const std::string& without,
                          const std::string& option) {
    Spawn spawn;
    spawn.command = {
        kWithoutProgram,
        without,
        "sh",
        "-c",
        "PATH=$0:$PATH; ssictl local up -n 2 $1 >/dev/null || exit; "
        "ssirun --on n2 sh -c 'ssictl where; :'; ssictl local down",
        SSI_BIN_DIR,
        option};
    spawn.environment = {{"SSI_RUNTIME_DIR", directory.path() + "/run"},
                         {"XDG_STATE_HOME", directory.path() + "/state"}};
    return RunToEnd(spawn, 60s);
  };
  const auto refused = run("mount,landlock", "");
  CHECK(Describe(refused.status) == "exit 1");
  CHECK_THAT(refused.err, Contains("--weak-sandbox"));
  const auto weak = run("mount,landlock", "--weak-sandbox");
  CHECK(weak.out + weak.err == "n2\n");
}

}  // namespace
}  // namespace ssi::test
