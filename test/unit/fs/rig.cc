#include "unit/fs/rig.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>

#include <catch2/catch.hpp>

#include "fs/away/open_locally.h"
#include "fs/shared/file_stat.h"
#include "process/kernel.h"
#include "proto/session_frames.h"
#include "supervisor/call_table.h"

namespace ssi::test {

namespace {

constexpr HomeFiles::Node kNode{.knows_directories = true};

std::int64_t Make(int number, const CallArgs& args) {
  const long result =
      ::syscall(number, args[0], args[1], args[2], args[3], args[4], args[5]);
  return result < 0 ? -errno : result;
}

std::vector<std::byte> Joined(
    std::initializer_list<std::span<const std::byte>> parts) {
  std::vector<std::byte> all;
  for (auto part : parts) {
    all.insert(all.end(), part.begin(), part.end());
  }
  return all;
}

}  // namespace

FilesRig::FilesRig(Directory directory)
    : hashes_(directory_.path() + "/hashes") {
  if (directory == Directory::kSeenByBoth) {
    const auto look = StatFile(directory_.path());
    REQUIRE(look);
    directories_.push_back(
        {.path = directory_.path(), .mount = look->mount, .waits = false});
  }
  home_ = std::make_unique<HomeFiles>(HomeFiles::Parts{
      loop_, pid(), "the rig", HostPid{}, directories_, nullptr, true, mapped_,
      hashes_,
      [this](auto type, auto id, auto parts) {
        REQUIRE(away_->OnFrame({.type = type, .id = id}, Joined(parts)));
      },
      [](int /*call*/) {}, nullptr,
      [](const auto& then) {
        then();
      }});
}

FilesRig::~FilesRig() {
  home_.reset();
  ::close_range(kFirst, kLast, 0);
}

// ---- the two kernels --------------------------------------------------------

// As if nothing below kFirst was free.
std::int64_t FilesRig::AtHome(int number, CallArgs args) {
  AwaitWrites();
  if (number == SYS_sendmsg) {
    return 0;  // somebody else has them now
  }
  std::int64_t result = Make(number, args);
  if (result < 0 ||
      !supervisor::FindCall(number)->Has(supervisor::kCreatesFd)) {
    return result;
  }
  if (result < kFirst) {
    const UniqueFd low(static_cast<int>(result));
    result = ::fcntl(low.get(), F_DUPFD, kFirst);
  }
  if (away_) {
    home_->OnFdCreated(number, static_cast<int>(result), kNode);
  }
  return result;
}

std::int64_t FilesRig::ByGuestKernel(int number, CallArgs args) {
  const auto does = supervisor::FileCallOf(number, args);
  if (does.use == supervisor::FileUse::kCloses) {
    const auto closed = std::erase_if(guest_, [&does](const auto& one) {
      return does.number <= one.first && one.first <= does.other;
    });
    return closed == 0 && number == SYS_close ? -EBADF : 0;
  }
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (supervisor::FindCall(number)->args.at(i).kind ==
        supervisor::ArgKind::kFd) {
      const auto found = guest_.find(static_cast<int>(args.at(i)));
      args.at(i) = static_cast<std::uint64_t>(
          found == guest_.end() ? -1 : found->second.get());
    }
  }
  return Make(number, args);
}

std::int64_t FilesRig::Call(int number, const CallArgs& args, bool torn) {
  if (!away_) {
    return AtHome(number, args);
  }
  const auto does = supervisor::FileCallOf(number, args);
  constexpr int kMostRestarts = 3;
  for (int tries = 0; tries <= kMostRestarts; ++tries) {
    if (does.is_plain && let_through_.contains(does.number)) {
      ++counts_.let_through;
      return ByGuestKernel(number, args);
    }
    call_ = {0, pid(), number, args};
    answer_.reset();
    wait_ = torn && tries == 0 ? Wait::kToBeTorn : Wait::kWhole;
    if (!calls_->Take(call_)) {
      SendHome(call_);
    }
    REQUIRE(answer_);
    if (std::exchange(stops_, false)) {
      Stop();
    }
    if (*answer_ != kRestartNoIntr) {
      return *answer_;
    }
  }
  FAIL("call " << number << " is never made");
  return 0;
}

void FilesRig::Stop() {
  for (int number : away_->table().TakeStopped()) {
    let_through_.erase(number);
  }
  for (int number : away_->table().TakeToClose()) {
    guest_.erase(number);
  }
  away_->OnThreadQuiescent();
}

// ---- moves and forks --------------------------------------------------------

void FilesRig::NewGuest() {
  calls_.reset();
  away_ = std::make_unique<RemoteFiles>(
      loop_, static_cast<GuestProcessInterface&>(*this), directories_);
  calls_ = std::make_unique<FileCalls>(
      loop_, *away_, static_cast<GuestThreadInterface&>(*this));
}

void FilesRig::Arrive(std::vector<SharedFile> files, std::size_t lost) {
  auto opened = OpenAllLocally(directories_, files);
  if (lost < opened.size()) {
    opened[lost] = nullptr;
  }
  guest_.clear();
  NewGuest();
  std::set<int> placed;
  for (std::size_t i = 0; i < files.size(); ++i) {
    for (int number : opened[i] ? files[i].fds : std::vector<int>()) {
      guest_[number] = Duplicate(opened[i]->get()).value();
      placed.insert(number);
    }
  }
  (void)away_->Arrive(std::move(files), std::move(opened));
  const auto numbers = away_->ToLetThrough();
  let_through_ = {numbers.begin(), numbers.end()};
  away_->OnInstalled(placed);
  Stop();
  away_->OnStarted();
}

void FilesRig::Leave(std::size_t lost) {
  auto files = home_->FilesToMigrate(kNode);
  std::erase_if(files, [](const auto& one) { return one.fds[0] < kFirst; });
  Arrive(std::move(files), lost);
}

void FilesRig::GoOnward(std::size_t lost) {
  Arrive(away_->Describe(), lost);
}

void FilesRig::ComeBack() {
  AwaitWrites();
  for (const SharedFile& file : away_->Describe()) {
    ::lseek(file.fds[0], file.position, SEEK_SET);
  }
  calls_.reset();
  away_.reset();
  guest_.clear();
  REQUIRE(home_->OnBack() == "");
}

void FilesRig::Fork(bool as_child) {
  const FileTable::Selection some =
      RemoteFiles::FilesToReturnForClone(0).value();
  if (!away_->table().MayChange(some)) {
    Stop();
  }
  away_->Leave(some, pid(), [] {});
  auto inherited = away_->ForChild(0);
  if (as_child) {
    NewGuest();
    away_->Inherit(std::move(inherited));
  }
}

// ---- what the halves say and want -------------------------------------------

void FilesRig::AwaitWrites() {
  bool made = !home_->writes().IsBehind();
  if (!made) {
    home_->writes().After([&made] { made = true; });
  }
  const Loop::Work work(loop_);
  while (!made) {
    loop_.restart();
    loop_.run_one();
  }
}

void FilesRig::Send(proto::FrameType type, std::uint64_t id,
                    std::initializer_list<std::span<const std::byte>> parts) {
  if (type != proto::session::kWrite) {
    AwaitWrites();
  }
  REQUIRE(home_->OnFrame({.type = type, .id = id}, Joined(parts)));
}

void FilesRig::TellHome(const Change& change) {
  AwaitWrites();
  const int number = static_cast<int>(change.descriptor);
  REQUIRE((change.kind == Change::Kind::kClose
               ? ::close(number)
               : ::lseek(number, change.position, SEEK_SET)) >= 0);
}

void FilesRig::Answer(std::int64_t result) {
  REQUIRE_FALSE(answer_);
  answer_ = result;
  stops_ |= IsRestart(result) || IsTorn();
}

void FilesRig::ContinueInKernel() {
  Answer(IsTorn() ? kRestartNoIntr : ByGuestKernel(call_.number, call_.args));
}

void FilesRig::SendHome(const Notification& call) {
  (void)Ask(call.number, call.args,
            [this](std::int64_t result) { calls_->OnHomeResult(result); });
}

void FilesRig::ComeHome(const Notification& /*call*/, std::string_view reason) {
  FAIL("it comes home: " << reason);
}

bool FilesRig::Ask(int number, const CallArgs& args, Finish finish) {
  wait_ = wait_ == Wait::kWhole ? wait_ : Wait::kTorn;
  finish(AtHome(number, args));
  return true;
}

Status FilesRig::AddFd(int fd, int at) {
  if (IsTorn()) {
    return Fail(ErrorCode::kGone, "its wait is torn");
  }
  SSI_ASSIGN(guest_[at], Duplicate(fd));
  return {};
}

void FilesRig::Count(const Notification& /*call*/, Made made) {
  ++(made == Made::kHere ? counts_.here : counts_.posted);
}

}  // namespace ssi::test
