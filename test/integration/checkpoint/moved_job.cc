#include "integration/checkpoint/moved_job.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <thread>

#include <catch2/catch.hpp>

#include "checkpoint/criu/find_criu.h"
#include "checkpoint/criu/kerndat_cache.h"
#include "checkpoint/criu/prepared_dump.h"
#include "checkpoint/criu/prepared_restore.h"
#include "checkpoint/memory/job_pre_copy.h"
#include "checkpoint/processes/process_tree.h"
#include "checkpoint/processes/stopped_job.h"
#include "checkpoint/space/namespace_criu_launcher.h"
#include "process/procfs/threads.h"
#include "unit/proto/support.h"

namespace ssi::test {

using namespace std::chrono_literals;

namespace {

constexpr std::uint64_t kLimit = std::uint64_t{2} << 30;

std::pair<UniqueFd, UniqueFd> MakePair(int type) {
  std::array<int, 2> ends{};
  REQUIRE(::socketpair(AF_UNIX, type | SOCK_CLOEXEC, 0, ends.data()) == 0);
  return {UniqueFd(ends[0]), UniqueFd(ends[1])};
}

void Say(int words, const std::string& text) {
  (void)!::send(words, text.data(), text.size(), MSG_NOSIGNAL);
}

// What the test says; 0 where it has ended.
char Listen(int words) {
  char word = 0;
  return ::recv(words, &word, 1, 0) == 1 ? word : '\0';
}

checkpoint::JobNamespaces MakeSpace() {
  auto space = checkpoint::JobNamespaces::Make();
  if (!space) {
    SkipTest(space.error().message);
  }
  return *std::move(space);
}

// A guest, which goes on until there is a file `until`.
pid_t Start(const std::vector<std::string>& command, const std::string& output,
            const std::string& until) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::setsid();
    const int in = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
    const int out =
        ::open(output.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    ::dup2(in, 0);
    ::dup2(out, 1);
    ::dup2(out, 2);
    ::close_range(3, ~0U, 0);
    ::setenv("GUEST_UNTIL", until.c_str(), 1);
    std::vector<char*> words;
    for (const auto& word : command) {
      words.push_back(const_cast<char*>(word.c_str()));
    }
    words.push_back(nullptr);
    ::execv(words[0], words.data());
    ::_exit(127);
  }
  return child;
}

std::string EndOf(HostPid child) {
  int status = 0;
  ::waitpid(Raw(child), &status, 0);
  return Describe(status);
}

// Without those that are still to be reaped.
std::vector<HostPid> LivingOf(HostPid root) {
  std::vector<HostPid> processes = checkpoint::TreeBelow(root);
  std::erase_if(processes, [](HostPid pid) { return HasExited(pid); });
  return processes;
}

// Where the other side finds which numbers the processes and threads have.
void NoteNumbers(HostPid root, const std::string& file) {
  std::ofstream out(file);
  for (HostPid pid : checkpoint::TreeBelow(root)) {
    for (HostPid thread : ThreadsOf(pid).value_or(std::vector<HostPid>())) {
      out << Raw(thread) << ' ';
    }
  }
}

std::vector<pid_t> ReadNumbers(const std::string& file) {
  std::ifstream in(file);
  return {std::istream_iterator<pid_t>(in), {}};
}

// Most of the memory.
Status SendWhileItRuns(HostPid root, memory::PreCopySender& sender,
                       proto::BulkStream& stream) {
  for (bool goes_on = true; goes_on;) {
    if (!sender.WorthTracking(LivingOf(root)).empty()) {
      SSI_ASSIGN(auto still, checkpoint::StoppedJob::Stop(root, 10s));
      SSI_TRY(checkpoint::TrackDirtyPages(sender, LivingOf(root)));
    }
    SSI_ASSIGN(goes_on, sender.SendRound(stream));
  }
  return sender.outcome().sent > 0
             ? Status()
             : Fail(ErrorCode::kUnsupported, "nothing is sent before the stop");
}

// The rest of it, and the images. The job is stopped.
Status SendTheRest(HostPid root, memory::PreCopySender& sender,
                   proto::BulkStream& stream, checkpoint::PreparedDump& dump) {
  SSI_TRY(dump.JobIsStopped({}));
  for (const HostPid pid : LivingOf(root)) {
    SSI_ASSIGN(const auto areas, sender.Settle(pid));
    dump.Hide(pid, areas);
  }
  Status sent;
  {
    const std::jthread beside([&] { sent = sender.SendRest(stream); });
    SSI_TRY(dump.Dump(LivingOf(root)));
  }
  return sent;
}

bool IsOfKernel(const Vma& area) {
  return area.kind == Vma::Kind::kVdso || area.kind == Vma::Kind::kVvar ||
         area.kind == Vma::Kind::kVsyscall;
}

// Whether two pages are the same but for what the kernel writes itself: in the
// 32 bytes of a thread's rseq(2), which begin with the number of its CPU,
// twice.
bool AreSame(std::span<const std::byte> one, std::span<const std::byte> other) {
  using Block = std::array<std::uint32_t, 8>;
  constexpr std::uint32_t kMostCpus = 8192;
  auto is_sequence = [](const Block& block) {
    return block[0] == block[1] && block[0] < kMostCpus;
  };
  for (std::size_t at = 0; at < one.size(); at += sizeof(Block)) {
    Block a{};
    Block b{};
    std::memcpy(&a, one.data() + at, sizeof a);
    std::memcpy(&b, other.data() + at, sizeof b);
    if (a != b && !(is_sequence(a) && is_sequence(b))) {
      return false;
    }
  }
  return true;
}

// Of one area of a process: the first page that is another one there.
std::string Compare(const MemoryFile& here, const MemoryFile& there,
                    const Vma& area, std::uint64_t& same) {
  std::vector<std::byte> one(kPageSize);
  std::vector<std::byte> other(kPageSize);
  for (std::uint64_t at = area.start; at < area.end; at += kPageSize) {
    const bool can_read = here.Read(RemoteAddr{at}, one).has_value();
    if (can_read != there.Read(RemoteAddr{at}, other).has_value() ||
        (can_read && !AreSame(one, other))) {
      return fmt::format("page {:x} of {:x}-{:x} {}\n", at, area.start,
                         area.end, area.name);
    }
    same += can_read ? kPageSize : 0;
  }
  return "";
}

}  // namespace

Side::Side(const std::function<Status(int)>& does) : space_(MakeSpace()) {
  auto [ours, theirs] = MakePair(SOCK_SEQPACKET);
  auto first = space_.Fork(checkpoint::Numbers::kNext, [&] {
    ours.Reset();
    ::prctl(PR_SET_CHILD_SUBREAPER, 1);
    if (auto done = does(theirs.get()); !done) {
      Say(theirs.get(), done.error().message);
    }
    return 0;
  });
  REQUIRE(first);
  first_ = Raw(*first);
  words_ = std::move(ours);
}

Side::~Side() {
  space_.End();
  checkpoint::KerndatCache::Forget();
}

std::string Side::Hear() const {
  std::array<char, 4096> text{};
  const ssize_t size = ::recv(words_.get(), text.data(), text.size(), 0);
  return {text.data(), static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

void Side::Tell(char word) const {
  Say(words_.get(), {word});
}

std::map<pid_t, pid_t> Side::Processes() const {
  std::map<pid_t, pid_t> processes;
  for (pid_t pid : DescendantsOf(first_)) {
    if (auto number = checkpoint::NamespacePidOf(HostPid{pid})) {
      processes.emplace(Raw(*number), pid);
    }
  }
  return processes;
}

MovedJob::MovedJob(std::vector<std::string> command)
    : command_(std::move(command)) {
  if (auto criu = checkpoint::FindCriu(); !criu) {
    SkipTest(criu.error().message);
  }
  std::filesystem::create_directory(directory_.path() + "/images");
  std::tie(from_, to_) = proto::test::TcpPair();
}

Status MovedJob::Leave(int words) {
  to_.Reset();
  const std::string output = directory_.path() + "/output";
  const HostPid root{Start(command_, output, directory_.path() + "/until")};
  if (!Eventually([&] { return !ReadAllOf(output).empty(); }, 60s)) {
    return Fail(ErrorCode::kSystem, "the job does not begin");
  }
  SSI_ASSIGN(
      const auto stream,
      proto::BulkStream::Client(std::move(from_), proto::test::TestContext()));
  SSI_TRY(stream->Handshake(60s));
  memory::PreCopySender sender;
  SSI_TRY(SendWhileItRuns(root, sender, *stream));
  SSI_ASSIGN(auto criu, checkpoint::FindCriu());
  checkpoint::NamespaceCriuLauncher place(criu.path);
  SSI_ASSIGN(auto dump, checkpoint::PreparedDump::Begin(
                            place, root, directory_.path() + "/images", {}));
  SSI_TRY(dump->AwaitReady());
  {
    SSI_ASSIGN(auto still, checkpoint::StoppedJob::Stop(root, 10s));
    NoteNumbers(root, directory_.path() + "/numbers");
    SSI_TRY(SendTheRest(root, sender, *stream, *dump));
    Say(words, "left");
    Listen(words);
  }
  Say(words, EndOf(root));
  return {};
}

Status MovedJob::Arrive(int words) {
  from_.Reset();
  SSI_ASSIGN(
      const auto stream,
      proto::BulkStream::Server(std::move(to_), proto::test::TestContext()));
  SSI_TRY(stream->Handshake(60s));
  memory::MemoryReceiver memory(kLimit);
  SSI_TRY(memory.Receive(*stream));
  SSI_ASSIGN(auto program, checkpoint::FindCriu());
  checkpoint::NamespaceCriuLauncher place(program.path);
  SSI_ASSIGN(auto criu,
             checkpoint::PreparedRestore::Begin(
                 place, {}, ReadNumbers(directory_.path() + "/numbers")));
  Listen(words);
  SSI_ASSIGN(HostPid root, criu->Restore(directory_.path() + "/images"));
  SSI_TRY(checkpoint::InstallPages(memory, LivingOf(root)));
  Say(words, "there");
  Listen(words);
  checkpoint::ResumeRestoredJob(root);
  Say(words, EndOf(root));
  return {};
}

std::string MovedJob::CopyThere() {
  here_ = std::make_unique<Side>([this](int words) { return Leave(words); });
  there_ = std::make_unique<Side>([this](int words) { return Arrive(words); });
  from_.Reset();
  to_.Reset();
  if (auto said = here_->Hear(); said != "left") {
    return "here: " + said;
  }
  there_->Tell('d');
  auto said = there_->Hear();
  return said == "there" ? "" : "there: " + said;
}

std::string MovedJob::Differences() const {
  std::string differences;
  std::uint64_t same = 0;
  const auto there = there_->Processes();
  for (const auto& [number, pid] : here_->Processes()) {
    if (HasExited(HostPid{pid})) {
      continue;
    }
    auto other = there.find(number);
    if (other == there.end()) {
      differences += fmt::format("process {} is not there\n", number);
      continue;
    }
    auto areas = ReadVmaRanges(HostPid{pid});
    auto one = MemoryFile::Open(HostPid{pid});
    auto two = MemoryFile::Open(HostPid{other->second});
    REQUIRE((areas && one && two));
    for (const auto& area : *areas) {
      if (!IsOfKernel(area)) {
        differences += Compare(*one, *two, area, same);
      }
    }
  }
  return same == 0 ? "nothing is there" : differences;
}

std::uint64_t MovedJob::SizeOfImages() const {
  std::uint64_t size = 0;
  for (const auto& entry :
       std::filesystem::directory_iterator(directory_.path() + "/images")) {
    size += entry.file_size();
  }
  return size;
}

std::string MovedJob::Finish(const Side& side) const {
  side.Tell('g');
  const std::ofstream until(directory_.path() + "/until");
  const std::string end = side.Hear();
  return end + "\n" + ReadAllOf(directory_.path() + "/output");
}

std::string MovedJob::GoOnThere() {
  here_.reset();
  return Finish(*there_);
}

std::string MovedJob::GoOnHere() {
  there_.reset();
  return Finish(*here_);
}

}  // namespace ssi::test
