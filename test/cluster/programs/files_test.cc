// Runs third-party programs that use extended attributes, ACLs, in-kernel
// copies and locks.
#include <sys/resource.h>
#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <string>

#include <catch2/catch.hpp>

#include "cluster/programs/words.h"
#include "support/cluster.h"
#include "support/modes.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
using Kind = Program::Kind;

// Most of their time is calls, so that away they last much longer.
constexpr Timing kShort{
    .hop_every = 100ms, .least_hops = 3, .least_seconds = 0.1};

// `tree`, with attributes and access lists where the file system has them.
std::string Tree(double scale, double files) {
  return "awk -v files=" + Count(scale, files) + R"END( 'BEGIN {
  for (i = 0; i < files; i++) {
    folder = "tree/" int(i / 50)
    if (i % 50 == 0) system("mkdir -p " folder)
    text = sprintf("%*s", i * 37 % 9000, i)
    printf("%s\n", text) >(folder "/" i)
    close(folder "/" i)
  }
}'
cd tree
for folder in *; do
  truncate -s 3M $folder/hole; echo end >>$folder/hole
  ln -s hole $folder/link; chmod 750 $folder
  setfattr -n user.from -v "folder $folder" $folder $folder/*[0-9] || :
  setfattr -n user.empty $folder/hole || :
  setfacl -m u:1234:r,g:4321:rx $folder $folder/hole || :
  setfacl -d -m u:1234:rwx $folder || :
done 2>/dev/null
find . -depth -exec touch -h -d @1000000000 {} +
cd ..)END";
}

// Of the moment when the file was made or read.
constexpr const char* kNoTimes = "--pax-option=delete=atime,delete=ctime";

// Prints all that there is below `directory`, after what comes by its stdin.
std::string Listing(const std::string& directory) {
  return "cat; cd " + directory +
         R"(; find . -printf '%p %y %m %s %l %T@\n' | sort
find . | sort | xargs getfattr -h -d -m 'user|acl' -e hex
find . ! -type l | sort | xargs getfacl -n
find . -type f | sort | xargs md5sum)";
}

TEST_CASE("tar unpacks attributes and access lists") {
  CheckInAllModes(kShort, [](double scale) {
    return Program{.name = "tar",
                   .setup = Tree(scale, 400) + "; tar --xattrs --acls " +
                            std::string(kNoTimes) +
                            " -cf tree.tar tree; rm -r tree",
                   .command = {"tar", "--xattrs", "--xattrs-include=*",
                               "--acls", "--numeric-owner", "-xf", "tree.tar"},
                   .drain = Listing("tree"),
                   .kind = Kind::kCalls};
  });
}

TEST_CASE("tar packs attributes, access lists and holes") {
  CheckInAllModes(kShort, [](double scale) {
    return Program{.name = "tar",
                   .setup = Tree(scale, 2000),
                   .command = {"tar", "--xattrs", "--acls", "-S",
                               "--sparse-version=0.0", "--sort=name", kNoTimes,
                               "--numeric-owner", "-cf", "tree.tar", "tree"},
                   .drain =
                       "cat; mkdir out; tar --xattrs --acls "
                       "--xattrs-include='*' -C out -xf tree.tar; " +
                       Listing("out/tree"),
                   .kind = Kind::kCalls};
  });
}

TEST_CASE("cp copies within the kernel, with holes and attributes") {
  CheckInAllModes(kShort, [](double scale) {
    return Program{.name = "cp",
                   .setup = Tree(scale, 2000),
                   .command = {"cp", "-a", "--reflink=auto", "--sparse=auto",
                               "tree", "copy"},
                   .drain = Listing("copy"),
                   .kind = Kind::kCalls};
  });
}

TEST_CASE("zip and unzip") {
  CheckInAllModes([](double scale) {
    return Program{
        .name = "zip",
        .setup = Tree(1, 300) + "; " + Words(scale, 700000) +
                 "; touch -d @1000000000 words",
        .command = {"zip", "-q", "-X", "-r", "-9", "all.zip", "tree", "words"}};
  });
  CheckInAllModes(kShort, [](double scale) {
    return Program{
        .name = "unzip",
        .setup = Tree(scale, 2000) + "; zip -q -X -r tree.zip tree; rm -r tree",
        .command = {"unzip", "-q", "tree.zip"},
        .drain = Listing("tree"),
        .kind = Kind::kCalls};
  });
}

// It is two processes, of which the first one moves.
TEST_CASE("rsync between directories") {
  CheckInAllModes({.least_hops = 0, .least_seconds = 0}, [](double scale) {
    return Program{
        .name = "rsync",
        .setup = Tree(scale, 2000),
        .command = {"rsync", "-aXAS", "--numeric-ids", "tree/", "copy"},
        .drain = Listing("copy"),
        .kind = Kind::kCalls};
  });
}

// Its journal is rolled back by whoever finds it, and its locks are fcntl's.
TEST_CASE("sqlite3 shares a database with a writer outside the job") {
  constexpr int kRows = 700;
  Cluster cluster(3);
  Spawn spawn;
  spawn.directory = cluster.directory();
  auto ask = [&](const std::string& sql) {
    Spawn asked;
    asked.directory = cluster.directory();
    asked.command = {"sqlite3", "base", ".timeout 60000", sql};
    return RunToEnd(asked, 60s).out;
  };
  REQUIRE(ask("create table t(who text, n integer)") == "");
  // One transaction a row, each some milliseconds after the one before.
  auto inserts = [&](const std::string& who) {
    return "echo .timeout 60000; echo 'pragma synchronous=off;'; i=0; while [ "
           "$i -lt " +
           std::to_string(kRows) + " ]; do echo \"insert into t values('" +
           who + "', $i);\"; i=$((i + 1)); sleep 0.005; done";
  };
  REQUIRE(::mkfifo((cluster.directory() + "/rows").c_str(), 0600) == 0);
  Spawn feed = spawn;
  feed.command = {"sh", "-c", "{ " + inserts("away") + "; } >rows"};
  Spawn outside = spawn;
  outside.command = {
      "sh", "-c",
      "{ " + inserts("outside") + "; } | sqlite3 base >outside.out 2>&1"};
  Child feeder(feed);
  Child writer(outside);
  spawn.in = cluster.directory() + "/rows";
  spawn.out = cluster.directory() + "/away.out";
  spawn.err = cluster.directory() + "/away.err";
  Job job(cluster, {"--on", "n2"}, {"sqlite3", "base"}, spawn);
  REQUIRE(job.CommandPid() > 0);
  // It uses too little CPU time for a Witness: see it commit a row from n2.
  CHECK(Eventually(
      [&] { return !ask("select n from t where who = 'away'").empty(); }, 60s));
  CHECK(cluster.Bodies("n2").size() == 1);
  int hops = 0;
  for (int i = 0; job.CommandRuns(); ++i) {
    const char* const nodes[] = {"n3", "n2", "n1", "n2"};
    hops += job.MoveTo(nodes[i % 4]) ? 1 : 0;
    (void)Eventually([&] { return !job.CommandRuns(); }, 200ms);
  }
  CHECK(Describe(job.front().Wait(60s)) == "exit 0");
  CHECK(Describe(writer.Wait(60s)) == "exit 0");
  CHECK(ReadAllOf(spawn.out) + ReadAllOf(spawn.err) +
            ReadAllOf(cluster.directory() + "/outside.out") ==
        "");
  INFO("last refusal: " << job.last_refusal());
  CHECK(hops >= 5);
  CHECK(ask("pragma integrity_check") == "ok\n");
  std::string rows = std::to_string(kRows);
  CHECK(ask("select who, count(*), count(distinct n) from t group by who") ==
        "away|" + rows + "|" + rows + "\noutside|" + rows + "|" + rows + "\n");
}

// Each of its two children maps a file without a name, alike but for its bytes.
constexpr const char* kAlike = R"(
import ctypes, mmap, os, sys, time
size = 1 << 20
def compare(number):
    data = bytes([number]) * size
    fd = ctypes.CDLL(None).memfd_create(b'buf', 1)
    os.write(fd, data)
    mapped = mmap.mmap(fd, size, mmap.MAP_PRIVATE, mmap.PROT_READ)
    print('mapped', flush=True)
    while not os.path.exists('moved'): time.sleep(0.01)
    os._exit(0 if mapped[:] == data else 1)
children = []
for number in 1, 2:
    children.append(os.fork())
    if children[-1] == 0: compare(number)
sys.exit(sum(os.waitpid(child, 0)[1] != 0 for child in children))
)";

TEST_CASE("processes of a job map files that differ in their bytes alone",
          "[sample]") {
  Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  Job job(cluster, {}, {"python3", "-c", kAlike}, spawn);
  REQUIRE(job.CommandPid() > 0);
  REQUIRE(Eventually([&] { return ReadAllOf(spawn.out) == "mapped\nmapped\n"; },
                     10s));
  for (pid_t child : ChildrenOf(job.CommandPid())) {
    auto moved = cluster.Ssictl({"migrate", std::to_string(child), "n2"});
    INFO(moved.err);
    REQUIRE(Describe(moved.status) == "exit 0");
  }
  CHECK(cluster.Bodies("n2").size() == 2);
  std::ofstream(cluster.directory() + "/moved").close();
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
}

// As long as it lives, what is started has this soft limit of open files.
class FewFiles {
 public:
  explicit FewFiles(rlim_t soft) {
    REQUIRE(::getrlimit(RLIMIT_NOFILE, &old_) == 0);
    rlimit few{soft, old_.rlim_max};
    REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  }
  ~FewFiles() { ::setrlimit(RLIMIT_NOFILE, &old_); }
  FewFiles(const FewFiles&) = delete;
  FewFiles& operator=(const FewFiles&) = delete;
  FewFiles(FewFiles&&) = delete;
  FewFiles& operator=(FewFiles&&) = delete;

 private:
  rlimit old_{};
};

// One after the other more files than the limit, then one by a higher number.
constexpr const char* kManyMapped = R"(
import mmap, os, resource, time
def wait(name):
    while not os.path.exists(name): time.sleep(0.01)
def holds(name, number=None):
    text = name.encode()
    with open(name, 'w+b', buffering=0) as file:
        file.write(text)
        fd = os.dup2(file.fileno(), number) if number else file.fileno()
        with mmap.mmap(fd, 0, mmap.MAP_PRIVATE, mmap.PROT_READ) as mapped:
            return mapped[:] == text
print('there', flush=True)
wait('begin')
print(sum(holds('file%d' % i) for i in range(300)), flush=True)
hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (2001, hard))
print(holds('high', 2000), flush=True)
wait('over')
)";

TEST_CASE("a remote program maps more files than RLIMIT_NOFILE") {
  FewFiles few(100);
  Cluster cluster;
  Spawn spawn;
  spawn.out = cluster.directory() + "/out";
  spawn.err = cluster.directory() + "/err";
  Job job(cluster, {"--on", "n2"}, {"python3", "-c", kManyMapped}, spawn);
  auto said = [&](const std::string& text) {
    (void)Eventually(
        [&] { return ReadAllOf(spawn.out) == text || !job.front().Runs(); },
        60s);
    INFO(ReadAllOf(spawn.err));
    REQUIRE(ReadAllOf(spawn.out) == text);
  };
  said("there\n");
  auto body = cluster.Bodies("n2");
  REQUIRE(body.size() == 1);
  std::ofstream(cluster.directory() + "/begin").close();
  said("there\n300\nTrue\n");
  CHECK(cluster.Bodies("n2") == body);  // it has not come home for any
  std::ofstream(cluster.directory() + "/over").close();
  CHECK(Describe(job.front().Wait(20s)) == "exit 0");
}

}  // namespace
}  // namespace ssi::test
