// One table of changed surroundings, for every caller of PlanRestart. The
// checkpoints have no images, so nothing is restored.
#include "checkpoint/restart/plan_restart.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <functional>

#include <catch2/catch.hpp>

#include "base/this_machine.h"
#include "checkpoint/machine.h"
#include "checkpoint/manifest.h"
#include "checkpoint/undo/log/segments.h"
#include "fs/shared/file_stat.h"
#include "support/child.h"
#include "support/environment.h"

namespace ssi::test {
namespace {

namespace fs = std::filesystem;
using enum RestartVerdict;

enum class Caller : std::uint8_t { kJob, kCrashedTask, kStoppedTask, kJobHost };

// Two checkpoints of a program that reads a large input and writes a log.
class SavedProgram {
 public:
  explicit SavedProgram(Caller caller) : caller_(caller) {
    fs::create_directories(Path("mount"));
    std::ofstream(Path("input")) << "data";
    std::ofstream(Path("mount/log")) << "line";
    checkpoint::DescribeMachine(manifest_);
    manifest_.set_node(HostName());
    manifest_.set_knows_inputs(true);
    manifest_.set_working_directory(top_.path());
    manifest_.mutable_directory()->set_inode(StatFile(top_.path())->inode);
    checkpoint::KeptProgram& input = *manifest_.add_programs();
    input.set_path(Path("input"));
    input.set_use(checkpoint::KeptProgram::READ);
    input.set_size(4);
    input.set_modified_at(StatFile(Path("input"))->modified_at);
    checkpoint::OpenPath& log = *manifest_.add_open_paths();
    log.set_path(Path("mount/log"));
    log.set_mode(S_IFREG | 0644);
    if (caller == Caller::kCrashedTask || caller == Caller::kStoppedTask) {
      manifest_.mutable_task()->add_private_directories("/no/such/directory");
    }
    Save(1);
    Save(2);
    if (caller == Caller::kStoppedTask) {
      REQUIRE(checkpoint::Store::OpenToRead(Path("saved"))->MarkStopped(2));
    }
  }

  [[nodiscard]] std::string Path(const std::string& name) const {
    return top_.path() + "/" + name;
  }

  // Returns a socket on the port where the program listens.
  UniqueFd TakeItsPort() {
    UniqueFd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof address;
    REQUIRE(::bind(socket.get(), generic, size) == 0);
    REQUIRE(::listen(socket.get(), 1) == 0);
    REQUIRE(::getsockname(socket.get(), generic, &size) == 0);
    checkpoint::TcpListener& listener = *manifest_.add_listeners();
    listener.set_host(std::string(10, '\0') + "\xff\xff\x7f" +
                      std::string(2, '\0') + "\x01");
    listener.set_port(ntohs(address.sin_port));
    std::ofstream(Path("saved/2/manifest")) << WriteManifest(manifest_);
    return socket;
  }

  // Also checks that planning changes no file.
  RestartVerdict Plan() {
    using Subject = RestartRequest::Subject;
    RestartRequest request{.directory = Path("saved"), .others = &others_};
    request.subject = caller_ == Caller::kJob       ? Subject::kJob
                      : caller_ == Caller::kJobHost ? Subject::kMigration
                                                    : Subject::kTask;
    request.cpu = caller_ == Caller::kJob       ? CpuRule::kNoWrongResult
                  : caller_ == Caller::kJobHost ? CpuRule::kNoRisk
                                                : CpuRule::kSameLevel;
    const auto before = Listing();
    const auto plan = PlanRestart(request);
    CHECK(Listing() == before);
    chosen = plan ? plan->job.number() : 0;
    UNSCOPED_INFO((plan ? "" : plan.error().reason));
    return plan ? kResume : plan.error().verdict;
  }

  unsigned chosen = 0;

 private:
  void Save(unsigned number) {
    const std::string directory = Path(fmt::format("saved/{}", number));
    fs::create_directories(directory + "/criu");
    fs::create_directories(Path("saved/kept"));
    std::ofstream(directory + "/criu/inventory.img.zst").flush();
    const undo::Segments segments(Path("saved"));
    auto segment = segments.Create({}).value();
    REQUIRE(segment.second.Sync());
    REQUIRE(segments.Commit(segment.first));
    manifest_.set_undo_segment(segment.first.number);
    std::ofstream(directory + "/manifest") << WriteManifest(manifest_);
  }

  [[nodiscard]] std::map<std::string, std::int64_t> Listing() const {
    std::map<std::string, std::int64_t> times;
    for (const auto& entry : fs::recursive_directory_iterator(top_.path())) {
      times[entry.path()] = StatFile(entry.path())->changed_at;
    }
    return times;
  }

  Caller caller_;
  TemporaryDirectory top_;
  checkpoint::Manifest manifest_;
  checkpoint::OtherWriters others_;
};

Caller EachCaller() {
  return GENERATE(Caller::kJob, Caller::kCrashedTask, Caller::kStoppedTask,
                  Caller::kJobHost);
}

TEST_CASE("a missing file needs the user, and then the work goes on") {
  const Caller caller = EachCaller();
  const std::string name = GENERATE("input", "mount");
  CAPTURE(caller, name);
  SavedProgram saved(caller);
  fs::rename(saved.Path(name), saved.Path("away"));
  // The two nodes of a migration have compared their files before.
  CHECK(saved.Plan() == (caller == Caller::kJobHost ? kResume : kNeedsUser));
  fs::rename(saved.Path("away"), saved.Path(name));
  CHECK(saved.Plan() == kResume);
  CHECK(saved.chosen == 2);
}

TEST_CASE("a taken port calls for another node") {
  SavedProgram saved(EachCaller());
  UniqueFd other = saved.TakeItsPort();
  CHECK(saved.Plan() == kTryAnotherNode);
  other.Reset();
  CHECK(saved.Plan() == kResume);
}

TEST_CASE("each caller takes as much risk with another CPU as it must") {
  if (!__builtin_cpu_supports("adx")) {
    SkipTest("this CPU has no ADX");
  }
  const Caller caller = EachCaller();
  CAPTURE(caller);
  SavedProgram saved(caller);
  const auto plan_without = [&saved](const char* feature) {
    const Environment cpu("SSI_PROBE", feature);
    return saved.Plan();
  };
  CHECK(plan_without("-adx") ==
        (caller == Caller::kJobHost ? kTryAnotherNode : kResume));
  CHECK(plan_without("-popcnt") ==
        (caller == Caller::kJob ? kResume : kTryAnotherNode));
  CHECK(plan_without("-bmi1") == kTryAnotherNode);
}

TEST_CASE("the previous checkpoint serves if the newest is damaged") {
  SavedProgram saved(EachCaller());
  std::ofstream(saved.Path("saved/2/manifest")) << "damaged";
  CHECK(saved.Plan() == kResume);
  CHECK(saved.chosen == 1);
  fs::remove(saved.Path("saved/1/manifest"));
  CHECK(saved.Plan() == kDamaged);
}

TEST_CASE("a checkpoint that cannot be read at present is not damaged") {
  SavedProgram saved(EachCaller());
  fs::rename(saved.Path("saved/2/manifest"), saved.Path("away"));
  fs::create_directory(saved.Path("saved/2/manifest"));  // any other errno
  CHECK(saved.Plan() == kNeedsUser);
}

TEST_CASE("a later restart remembers the features of the job's first CPU") {
  checkpoint::Manifest first_cpu;
  checkpoint::DescribeMachine(first_cpu);
  const Environment cpu("SSI_PROBE", "-popcnt");
  checkpoint::Manifest saved;
  checkpoint::DescribeMachine(saved);
  saved.mutable_settings()->add_missing_cpu_features("popcnt");

  const CpuRule rule = CpuRule::kNoWrongResult;
  CHECK(CompareCpus(saved, saved, rule).value().missing ==
        std::vector<std::string>{"popcnt"});
  CHECK(CompareCpus(saved, first_cpu, rule).value().missing.empty());
}

}  // namespace
}  // namespace ssi::test
