// Migrates whole jobs with CRIU at random times: out, to a third node, and
// home. The result must equal that of an undisturbed run. To repeat the timing
// of a failed run:
//
//   SSI_TEST_SEED=N whole_moves_test
#include <algorithm>
#include <filesystem>
#include <map>
#include <memory>
#include <random>

#include <catch2/catch.hpp>

#include "cluster/checkpoint/interrupted_run.h"
#include "cluster/whole/whole_job.h"
#include "support/criu.h"
#include "support/seed.h"

namespace ssi::test {
namespace {

using namespace std::chrono_literals;

constexpr auto kJourneyLimit = 60s;

// How many moves it has made before its end.
unsigned Journey(WholeJob& job, std::chrono::milliseconds longest_pause,
                 const std::vector<std::string>& nodes, std::mt19937& random) {
  std::uniform_int_distribution<std::int64_t> pauses(0, longest_pause.count());
  unsigned moves = 0;
  for (const auto& node : nodes) {
    const std::chrono::milliseconds pause(pauses(random));
    (void)Eventually([&] { return !job.front().Runs(); }, pause);
    if (!job.MoveTo(node)) {
      break;
    }
    ++moves;
    CHECK(Eventually(
        [&] {
          return node == "n1" || job.NamesOn("n1").empty() ||
                 !job.front().Runs();
        },
        5s));
  }
  return moves;
}

// False where it always ended before it could move: on a busy machine a move
// may last as long as the job.
bool CheckJourney(const SharedCluster& cluster, const BatchJob& kind,
                  std::mt19937& random) {
  const Undisturbed expected(kind);
  const std::vector<std::string> nodes = {"n2", "n3", "n1", "n2"};
  constexpr int kMostTries = 5;
  for (int i = 0; i < kMostTries; ++i) {
    const std::string directory =
        cluster.directory() + "/" + std::to_string(random());
    Spawn spawn = InDirectory(directory);
    spawn.command = {"bash", "-c", kind.script};
    WholeJob job(*cluster, spawn);
    const unsigned moves =
        Journey(job, expected.lasted / (2 << (2 * i)), nodes, random);
    INFO(kind.name << " of " << expected.lasted.count() << " ms, moved "
                   << moves << " times");
    const auto end = job.front().Wait(kJourneyLimit);
    CheckSame(expected.result, ResultIn(directory, end));
    if (moves > 0) {
      return true;
    }
  }
  return false;
}

TEST_CASE("several kinds of job migrate whole and give their usual result") {
  (void)CriuOrSkip();
  std::mt19937 random(TestSeed());
  constexpr std::size_t kKinds = 3;
  const std::vector<BatchJob> jobs = ShuffledJobs(random);
  REQUIRE(jobs.size() >= kKinds);
  const SharedCluster cluster(3);
  bool moved = false;
  for (std::size_t i = 0; i < kKinds; ++i) {
    moved = CheckJourney(cluster, jobs[i], random) || moved;
  }
  CHECK(moved);
}

TEST_CASE("all kinds of job migrate whole at many moments") {
  (void)CriuOrSkip();
  std::mt19937 random(TestSeed());
  const SharedCluster cluster(3);
  constexpr int kMoments = 3;
  for (const auto& kind : BatchJobs()) {
    INFO(kind.name);
    bool moved = !IsAvailable(kind);
    for (int i = 0; i < kMoments && IsAvailable(kind); ++i) {
      moved = CheckJourney(cluster, kind, random) || moved;
    }
    CHECK(moved);
  }
}

// Some jobs at once, each on its way from node to node, while somebody looks at
// them all the time.
class Wanderers {
 public:
  explicit Wanderers(std::mt19937& random)
      : random_(random), kinds_(ShuffledJobs(random)), looks_(Look()) {}

  // Returns when there were so many moves.
  void Wander(unsigned moves) {
    constexpr std::size_t kAtOnce = 3;
    while (moves > 0) {
      if (jobs_.size() < kAtOnce) {
        Begin();
      }
      One& one = *jobs_[random_() % jobs_.size()];
      const std::string node = NodeBut(one.where);
      if (one.job.MoveTo(node)) {
        one.where = node;
        --moves;
      } else {
        End(one);
      }
    }
    while (!jobs_.empty()) {
      End(*jobs_.front());
    }
  }

 private:
  struct One {
    One(const Cluster& cluster, const BatchJob& its, const std::string& in)
        : kind(its), directory(in), job(cluster, Command(its, in)) {}
    static Spawn Command(const BatchJob& kind, const std::string& directory) {
      Spawn spawn = InDirectory(directory);
      spawn.command = {"bash", "-c", kind.script};
      return spawn;
    }
    const BatchJob& kind;
    std::string directory;
    WholeJob job;
    std::string where = "n1";
  };

  [[nodiscard]] Spawn Look() const {
    Spawn spawn = cluster_->Ours(
        {"sh", "-c",
         R"(while "$0" ps && "$0" jobs; do sleep 0.05; done >/dev/null)",
         std::string(SSI_BIN_DIR) + "/ssictl"});
    spawn.new_session = true;
    return spawn;
  }
  std::string NodeBut(const std::string& where) {
    std::string node;
    do {
      node = "n" + std::to_string(1 + random_() % kNodes);
    } while (node == where);
    return node;
  }
  void Begin() {
    const BatchJob& kind = kinds_[next_++ % kinds_.size()];
    jobs_.push_back(std::make_unique<One>(
        *cluster_, kind,
        cluster_.directory() + "/" + std::to_string(random_())));
  }
  void End(const One& one) {
    auto its = std::ranges::find_if(
        jobs_, [&](const auto& job) { return job.get() == &one; });
    INFO((*its)->kind.name << ", last on " << (*its)->where);
    const auto end = (*its)->job.front().Wait(kJourneyLimit);
    const auto native = native_.try_emplace(one.kind.name, one.kind).first;
    CheckSame(native->second.result, ResultIn((*its)->directory, end));
    jobs_.erase(its);
  }

  static constexpr unsigned kNodes = 4;
  std::mt19937& random_;
  std::vector<BatchJob> kinds_;
  std::map<std::string, Undisturbed> native_;  // by kind
  SharedCluster cluster_{kNodes};
  std::vector<std::unique_ptr<One>> jobs_;
  std::size_t next_ = 0;
  Child looks_;
};

TEST_CASE("whole jobs are not lost while migrating among four nodes",
          "[sample]") {
  (void)CriuOrSkip();
  std::mt19937 random(TestSeed());
  constexpr unsigned kMoves = 8;
  Wanderers(random).Wander(kMoves);
}

TEST_CASE("no job is lost in many whole-job migrations") {
  (void)CriuOrSkip();
  std::mt19937 random(TestSeed());
  constexpr unsigned kMoves = 60;
  Wanderers(random).Wander(kMoves);
}

}  // namespace
}  // namespace ssi::test
