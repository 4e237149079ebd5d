// Checks that processes which take turns see each other's changes to files and
// shared memory.
//
//     /PATH/consistency SEED FEATURE,... [LAUNCHER...]
//
// Four processes pass a token by random channels. Only its holder acts, so the
// seed determines every result. The features are those of feature_list.h;
// "-NAME" removes one, and "random" lets the seed choose. Process 0 is started
// directly and the others by LAUNCHER; their pids are then printed, and they
// begin once the file "ready" exists. Run it in an empty directory.
//
// With "saved" it first prints "../saved", and waits for that file. With
// "savedagain" it prints "halfway", and does not end before "saved-again"
// exists.

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <span>
#include <sstream>
#include <thread>
#include <utility>

#include "../staged.h"
#include "operations.h"

namespace consistency {
namespace {

constexpr int kMaxOperations = 24;
// Set for the launched processes.
constexpr const char* kSegmentVariable = "CONSISTENCY_SEGMENT";

Feature MostlyRead(Feature what) {
  return Changes(what) && model.enabled[kFewWrites] && model.now.process != 0 &&
                 !OneIn(8)
             ? kRead
             : what;
}

// The outsider has none of the others' anonymous memory, and no pid in their
// namespace.
Feature DrawChannel(int from, int to) {
  const Feature channel = Draw(kPipe, kFileView);
  if (channel >= kSemaphore && channel <= kSpin && (from == 0 || to == 0)) {
    return kPipe;
  }
  return channel == kSignal && to == 0 && model.enabled[kSaved] ? kPipe
                                                                : channel;
}

void Operate(int first, int count) {
  for (int operation = first; operation < first + count; ++operation) {
    Reseed(model.now.step, operation);
    const Feature what = model.now.what = MostlyRead(Draw(kWrite, kNewRoot));
    model.now.file = nullptr;
    if (what >= kStat) {
      OperateOnNames(what);
    } else if (what >= kLoad || what == kStore) {
      OperateOnMemory(what);
    } else {
      OperateOnDescriptors(what);
    }
    SetSlot(kTemporary, nullptr, -1);
  }
}

// The child acts on copies of the holder's descriptors, and its exit is the
// channel.
void OperateInChild(int count) {
  Process copy = *model.holder;
  const auto child = static_cast<pid_t>(SSI_DO(fork()));
  const bool is_holder = std::exchange(model.acting, child == 0);
  Process* parent = std::exchange(model.holder, &copy);
  Operate(1 + kMaxOperations, count);
  if (child == 0) {
    _exit(0);
  }
  model.acting = is_holder;
  model.holder = parent;
  model.channel = kChild;
  SSI_EXPECT(guest::Reap(child), 0);
}

void OperateSomewhere(int count) {
  const bool in_thread = OneIn(4) && model.enabled[kThread];
  if (OneIn(16) && model.enabled[kChild]) {
    OperateInChild(1 + Random(8));
  }
  if (in_thread && model.acting) {
    std::thread(Operate, 1, count).join();
  } else {
    Operate(1, count);
  }
}

// Any forwarded call flushes and revalidates. A race therefore needs a write
// just before the handover, and its read just after.
void TakeTurn() {
  if (!model.enabled[kRace]) {
    OperateSomewhere(1 + Random(OneIn(4) ? kMaxOperations : 6));
    return;
  }
  CheckLastWrite();
  OperateSomewhere(Random(4));
  model.now.what = MostlyRead(kPwrite);
  if (model.now.what == kRead) {
    PrimeCache();
  } else {
    OperateOnDescriptors(kPwrite);
    SetSlot(kTemporary, nullptr, -1);
  }
}

void Play() {
  Event& now = model.now;
  const int steps = model.enabled[kShort] ? 60 : 200;
  now.process = 1;
  for (now.step = 1; now.step <= steps; ++now.step) {
    Reseed(now.step, 0);
    int next = (now.process + 1 + Random(kProcesses - 1)) % kProcesses;
    if (next == 0 && !model.enabled[kOutsider]) {
      next = now.process % (kProcesses - 1) + 1;
    }
    Feature channel = DrawChannel(now.process, next);
    model.acting = now.process == model.me;
    model.holder = &model.processes[now.process];
    if (model.acting && now.step == steps / 2 && model.enabled[kSavedAgain]) {
      puts("halfway");
    }
    if (model.acting) {
      PrepareToGive(channel, next);
    }
    TakeTurn();
    // Nothing can delay a mount until the nodes know of it
    // (docs/migration/limits.md).
    if (model.mounted_in_step == now.step && channel >= kNewFile) {
      channel = kPipe;
    }
    now.what = model.channel = channel;
    now.file = nullptr;
    if (model.acting) {
      Give(channel, next);
    }
    now.process = next;
    if (next == model.me) {
      Take(channel);
    }
  }
}

void SetUp(bool is_launched) {
  Reseed(0, 1);
  model.holder = &model.processes[1];
  model.acting = !is_launched;
  CreateStaticFiles();
  model.segment = NewFile();
  for (int name = 0; name < 4; ++name) {
    Create(name);
  }
  model.acting = is_launched;
  if (model.enabled[kInherit]) {
    OpenSlot(0, O_RDWR);
    Map(kMapWritable, NewFile(), -1);
  }
  if (model.enabled[kInFlight]) {
    OperateOnMemory(kPosixShm);
    SendAndClose(model.holder->recent_slot);
  }
  model.processes[2] = model.processes[3] = model.processes[1];
}

void ReapAll() {
  for (int status = 0; wait(&status) > 0;) {
    Equal("the wait status of a process", status, 0);
  }
}

void RunProcess(int number) {
  model.me = number;
  OpenChannelFiles();
  if (model.enabled[kIdleThread]) {
    std::thread(pause).detach();
  }
  Join();
  Play();
  if (model.now.process == number && model.enabled[kSavedAgain]) {
    guest::Stage("../saved-again");
  }
  // All stay until the last turn is over.
  for (int i = 0; i < kProcesses && model.now.process == number; ++i) {
    Notify(kSockets, i);
  }
  AwaitNotice(kSockets);
  ReapAll();
}

void RunLaunched() {
  if (model.enabled[kSaved]) {
    guest::Stage("../saved");
  }
  ReceivePairs();
  SetUp(true);
  // Writable shared memory restricts write-behind, so some runs have none.
  if (model.enabled[kSemaphore] || model.enabled[kFutex] ||
      model.enabled[kYield] || model.enabled[kSpin]) {
    MapChannelMemory();
  }
  for (int number = 2; number < kProcesses; ++number) {
    guest::Fork([number] { RunProcess(number); });
  }
  RunProcess(1);
}

void BlockTokenSignal() {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGUSR1);
  sigprocmask(SIG_BLOCK, &signals, nullptr);
}

void CreateSegment() {
  // It lasts for as long as this process has it attached.
  model.segment_id =
      SSI_OK(shmget(IPC_PRIVATE, model.segment->base * kWord, 0600));
  SSI_MUST(reinterpret_cast<long>(shmat(model.segment_id, nullptr, 0)));
  SSI_MUST(shmctl(model.segment_id, IPC_RMID, nullptr));
  setenv(kSegmentVariable, std::to_string(model.segment_id).c_str(), 1);
}

void CheckFinalContents() {
  model.pids = {};
  Play();
  model.acting = true;
  model.now.what = kRead;
  model.channel = kChild;
  for (int name = 0; name < kNames; ++name) {
    if (File* file = model.names[name]) {
      const int fd = SSI_OK(open(PathOf(name).c_str(), O_RDONLY));
      SSI_EXPECT(read(fd, model.buffer.data(), model.buffer.size() * kWord),
                 file->size * kWord);
      Compare(file, 0, file->size);
    }
  }
}

void Supervise(std::vector<char*> command) {
  SetUp(false);
  CreateSegment();
  CreatePairs();
  CreateChannelObjects();
  command.push_back(nullptr);
  guest::Fork([&command] {
    SSI_MUST(prctl(PR_SET_PDEATHSIG, SIGKILL));
    SSI_MUST(execvp(command[0], command.data()));
  });
  SendPairs();
  guest::Fork([] {
    SSI_MUST(prctl(PR_SET_PDEATHSIG, SIGKILL));
    RunProcess(0);
  });
  AwaitAll();
  UnlinkChannelObjects();
  if (!model.is_native) {
    printf("%d %d %d\n", model.pids[1], model.pids[2], model.pids[3]);
    guest::Stage("../ready");
  }
  StartAll();
  ReapAll();
  CheckFinalContents();
  puts("PASS");
}

void EnableAtRandom() {
  model.enabled.set(kPwrite).set(kLoad);
  for (int i = 0; i < kTopOnly; ++i) {
    // Enough runs must remain that have no such mapping.
    const bool maps = i == kNamedSemaphore || i == kShmWord || i == kFileMap ||
                      i == kFileView;
    if (OneIn(maps ? 8 : 2) && i != kMount && i != kStatic) {
      model.enabled.set(i);
    }
  }
}

void Enable(const std::string& list) {
  Reseed(0, 0);
  model.name_spread = 1 + Random(4);
  model.enabled.set(kPipe).set(kPread);
  std::istringstream names(list);
  for (std::string name; std::getline(names, name, ',');) {
    // A removed file that is open keeps its directory from being removed there.
    if (name == "nfs") {
      model.enabled.reset(kNewDirectory).reset(kNewRoot);
    } else if (name == "random") {
      EnableAtRandom();
    } else {
      const bool removes = name.starts_with('-');
      name.erase(0, removes ? 1 : 0);
      const auto* found = std::ranges::find_if(
          kFeatures,
          [&name](const FeatureInfo& one) { return name == one.name; });
      SSI_TRUE(found != kFeatures.end());
      model.enabled.set(found - kFeatures.begin(), !removes);
    }
  }
}

int Main(std::span<char*> words) {
  if (words.size() == 4 && std::string_view(words[1]) == "--verify") {
    return VerifyAfterExec(atoi(words[2]), strtoul(words[3], nullptr, 10));
  }
  SSI_TRUE(words.size() >= 3);
  setlinebuf(stdout);
  model.seed = strtoul(words[1], nullptr, 10);
  model.is_native = words.size() == 3;
  Enable(words[2]);
  BlockTokenSignal();
  if (const char* segment = getenv(kSegmentVariable)) {
    model.root = std::filesystem::current_path().parent_path();
    model.segment_id = atoi(segment);
    RunLaunched();
    return 0;
  }
  model.root = std::filesystem::current_path();
  for (const char* directory : kDirectories) {
    std::filesystem::create_directories(directory);
  }
  SSI_MUST(mkdir(kMountPoint, 0700));
  SSI_MUST(chdir("tree"));
  std::vector<char*> command(words.begin() + 3, words.end());
  command.insert(command.end(), words.begin(), words.end());
  Supervise(std::move(command));
  return 0;
}

}  // namespace

}  // namespace consistency

int main(int argc, char** argv) {
  return consistency::Main({argv, static_cast<std::size_t>(argc)});
}
