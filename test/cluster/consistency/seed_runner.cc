#include "cluster/consistency/seed_runner.h"

#include <sys/mount.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <random>
#include <sstream>

#include <catch2/catch.hpp>

#include "cluster/descriptors/shared.h"
#include "cluster/mfs/mounted.h"
#include "support/child.h"
#include "support/cluster.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

using Placement = std::array<std::string, 3>;

// Often all on one node: shared memory follows only then.
Placement SomePlacement(std::mt19937_64& random) {
  auto node = [&random](unsigned first) {
    return "n" + std::to_string(first + random() % (4 - first));
  };
  const std::string away = node(2);
  return random() % 5 < 2 ? Placement{away, away, away}
                          : Placement{away, node(1), node(1)};
}

// A cluster with its directories, which seeds use one after another.
class Testbed {
 public:
  explicit Testbed(const JobSetting& setting)
      : setting_(setting), cluster_(3, CreateSharedDirectories()) {
    if (setting.files == FileLayout::kInMount) {
      mount_.emplace(cluster_, directory_.path() + "/mfs");
      RenameAtHome(PathOnNode(), directory_.path() + "/run");
    }
  }

  [[nodiscard]] const Cluster& cluster() const { return cluster_; }
  [[nodiscard]] std::string Path(const std::string& name) const {
    return directory_.path() + "/run/" + name;
  }

  [[nodiscard]] Spawn SpawnOf(const SeedPlan& plan) const {
    Spawn spawn = cluster_.Ours(plan.Command());
    auto& words = spawn.command;
    words.insert(words.begin(), {"setpriv", "--pdeathsig", "KILL", "--"});
    words.insert(words.end(), {std::string(SSI_BIN_DIR) + "/ssirun", "--stats",
                               Path("stats")});
    if (setting_.checkpoints) {
      words.insert(words.end(),
                   {"--checkpoint", Path("store"), "--every", "0"});
    }
    if (setting_.static_tree) {
      words.insert(words.end(), {"--dfsa-static", StaticTree()});
    }
    spawn.directory =
        mount_ ? mount_->point() + "/n2" + PathOnNode() : Path("");
    spawn.out = Path("out");
    spawn.err = Path("err");
    spawn.new_session = true;
    return spawn;
  }

  // "tree" itself stays, because the nodes have mounted it.
  void Clear() const {
    CHECK((cluster_.WaitForBodies("n2", 0) && cluster_.WaitForBodies("n3", 0)));
    ::umount2(Path("tree/mount").c_str(), MNT_DETACH);
    for (const char* parent : {"tree", ""}) {
      for (const auto& entry : fs::directory_iterator(Path(parent))) {
        if (entry.path().filename() != "tree") {
          fs::remove_all(entry.path());
        }
      }
    }
  }

 private:
  [[nodiscard]] std::string StaticTree() const {
    return directory_.path() + "/static";
  }

  // n2's name for Path(""), if the files are in the mount.
  [[nodiscard]] std::string PathOnNode() const {
    return directory_.path() + "/node";
  }

  // Returns the cluster's options for them.
  [[nodiscard]] std::vector<std::string> CreateSharedDirectories() const {
    std::vector<std::string> options;
    if (setting_.files == FileLayout::kInMount) {
      fs::create_directories(PathOnNode() + "/top");
      fs::create_directories(PathOnNode() + "/tree");
      return {"--shared", PathOnNode()};
    }
    for (const auto& [path, is_shared] :
         {std::pair(Path("top"), setting_.files == FileLayout::kShared),
          std::pair(Path("tree"), setting_.files != FileLayout::kAtHome),
          std::pair(StaticTree(), setting_.static_tree)}) {
      fs::create_directories(path);
      if (is_shared) {
        options.insert(options.end(), {"--shared", path});
      }
    }
    return options;
  }

  const JobSetting& setting_;
  TemporaryDirectory directory_;
  Cluster cluster_;
  std::optional<Mount> mount_;
};

// Steers one run from outside, and judges it.
class SeedRun {
 public:
  SeedRun(const Testbed& bed, const SeedPlan& plan, Coverage& coverage)
      : bed_(bed),
        plan_(plan),
        coverage_(coverage),
        run_(bed.SpawnOf(plan)),
        random_(plan.seed) {}
  ~SeedRun() { ::kill(-group_, SIGKILL); }
  SeedRun(const SeedRun&) = delete;
  SeedRun& operator=(const SeedRun&) = delete;

  // Returns whether the seed has passed.
  bool Check() {
    if (plan_.Has("saved")) {
      SaveAtStart();
    }
    AwaitStage("ready");
    pids_ = TakeOutput();
    Steer();
    const std::string expected = plan_.Has("savedagain")
                                     ? "halfway\n../saved-again\nPASS\nexit 0"
                                     : "PASS\nexit 0";
    const std::string result =
        TakeOutput() + UnexpectedErrors() + Describe(run_.Wait(0s));
    CHECK(result == expected);
    return result == expected;
  }

 private:
  [[nodiscard]] std::string NewOutput() const {
    return ReadAllOf(bed_.Path("out")).substr(output_taken_);
  }

  std::string TakeOutput() {
    std::string output = NewOutput();
    output_taken_ += output.size();
    return output;
  }

  [[nodiscard]] std::string UnexpectedErrors() const {
    std::string errors = ReadAllOf(bed_.Path("err"));
    const std::string last_words = "; the latest is number 1\n";
    if (errors.starts_with("ssirun: no checkpoint, the job continues") &&
        errors.contains(last_words)) {  // see SaveHalfway
      errors.erase(0, errors.find(last_words) + last_words.size());
    }
    return errors;
  }

  void AwaitStage(const std::string& stage) const {
    const bool is_reached =
        Eventually([&] { return NewOutput().ends_with(stage + "\n"); }, 60s);
    INFO(NewOutput() << ReadAllOf(bed_.Path("err")));
    REQUIRE(is_reached);
  }

  void Release(const std::string& stage) const {
    std::ofstream(bed_.Path(stage)).close();
  }

  [[nodiscard]] Output Save() const {
    return bed_.cluster().Ssictl({"checkpoint", ssirun_});
  }

  // The undo log records from then on.
  void SaveAtStart() {
    AwaitStage("saved");
    TakeOutput();
    ssirun_ = std::to_string(ChildrenOf(group_).at(0));
    const Output saved = Save();
    INFO(saved.err);
    REQUIRE(Describe(saved.status) == "exit 0");
    Release("saved");
  }

  // Some states cannot be saved, such as System V memory. The job must go on
  // unchanged either way.
  void SaveHalfway() {
    if (!NewOutput().starts_with("halfway") ||
        fs::exists(bed_.Path("saved-again"))) {
      return;
    }
    if (const Output saved = Save(); saved.status == 0) {
      ++coverage_.later_checkpoints;
    } else {
      std::cout << "seed " << plan_.seed << ": " << saved.err;
    }
    Release("saved-again");
  }

  void Place(const Placement& nodes) const {
    std::istringstream words(pids_);
    for (const std::string& node : nodes) {
      std::string pid;
      words >> pid;
      // It may be there, or on its way.
      (void)bed_.cluster().Ssictl({"migrate", pid, node});
    }
  }

  [[nodiscard]] bool IsPlaced(const Placement& nodes) const {
    return std::ranges::all_of(std::array{"n2", "n3"}, [&](const char* node) {
      return std::ssize(bed_.cluster().Bodies(node)) ==
             std::ranges::count(nodes, node);
    });
  }

  // A process that has had to come home is sent away again.
  void Steer() {
    // Limited, or a busy machine would make the run ever more expensive.
    int hops_left = random_() % 3 == 0 ? 6 : 0;
    Placement nodes = SomePlacement(random_);
    CHECK(Eventually(
        [&] {
          Place(nodes);
          return !bed_.cluster().Bodies(nodes[0]).empty();
        },
        60s));
    Release("ready");
    // A slow link prolongs the run, which should not multiply its migrations.
    const auto interval = plan_.slow_link ? 360ms : 120ms;
    (void)Eventually(
        [&] {
          if (AwaitEnd(interval)) {
            return true;
          }
          if (hops_left > 0) {
            --hops_left;
            nodes = SomePlacement(random_);
            Place(nodes);
          } else if (!IsPlaced(nodes)) {
            Place(nodes);
          }
          return false;
        },
        120s);
    // Tells a hang from a run that only its many migrations have held up.
    if (run_.Runs()) {
      std::cout << "seed " << plan_.seed << ": slow, so no longer migrated\n";
      AwaitEnd(120s);
    }
  }

  bool AwaitEnd(std::chrono::milliseconds limit) {
    return Eventually(
        [this] {
          if (plan_.Has("savedagain")) {
            SaveHalfway();
          }
          return !run_.Runs();
        },
        limit);
  }

  const Testbed& bed_;
  const SeedPlan& plan_;
  Coverage& coverage_;
  Child run_;
  pid_t group_ = run_.pid();
  std::mt19937_64 random_;
  std::size_t output_taken_ = 0;
  std::string ssirun_;  // its pid
  std::string pids_;    // of the processes 1 to 3
};

// Cached and direct reads have the same class. They are told apart in the seeds
// whose data files are all at home: channels use pread, and static files readv.
void AddCalls(const wire::JobStats& job, const SeedPlan& plan, Coverage& sum) {
  if (plan.Has("toponly")) {
    sum.cached_reads += CallsOf(job, "shared file", "read");
  }
  for (const char* name : {"access", "faccessat2"}) {
    sum.direct_lookups += CallsOf(job, "shared file", name);
  }
  sum.static_reads += CallsOf(job, "shared file", "readv");
  for (const auto& process : job.processes()) {
    for (const auto& call : process.calls()) {
      if (call.name() == "write" || call.name() == "pwrite64") {
        (call.class_() == "shared file" ? sum.direct_writes
                                        : sum.writes_behind) +=
            call.answered_there();
      }
    }
  }
}

}  // namespace

Coverage CheckSeeds(const JobSetting& setting,
                    const std::vector<std::uint64_t>& seeds) {
  // Runs are short, so the fast path is used from the first call.
  const Environment probe("SSI_PROBE", "-gate_patience," + setting.probe);
  Coverage sum;
  for (const bool slow_link : {false, true}) {
    const Environment delay("SSI_DELAY", slow_link ? "3000" : "0");
    std::optional<Testbed> bed;
    for (const std::uint64_t seed : seeds) {
      const SeedPlan plan = PlanSeed(seed, setting);
      if (plan.slow_link != slow_link) {
        continue;
      }
      INFO("seed " << seed << (slow_link ? ", slow link: " : ": ")
                   << plan.features);
      // A seed may rename "top", after which the nodes no longer share it.
      if (!bed || setting.files == FileLayout::kShared) {
        bed.emplace(setting);
      }
      if (SeedRun(*bed, plan, sum).Check()) {
        AddCalls(StatsOfJob(bed->Path("stats")), plan, sum);
      }
      bed->Clear();
    }
  }
  std::cout << seeds.size() << " seeds: " << sum.cached_reads
            << " cached reads, " << sum.writes_behind << " writes behind, "
            << sum.direct_writes << " direct writes, " << sum.direct_lookups
            << " direct lookups, " << sum.static_reads << " static reads, "
            << sum.later_checkpoints << " later checkpoints\n";
  return sum;
}

}  // namespace ssi::test
