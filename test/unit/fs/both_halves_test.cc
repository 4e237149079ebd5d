// Runs random steps on the home and remote halves of src/fs, against a model
// that maps each fd to a file and offset.
#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <fstream>
#include <random>

#include <catch2/catch.hpp>

#include "unit/fs/rig.h"

namespace ssi::test {
namespace {

template <typename... T>
CallArgs ArgsOf(T... values) {
  return {std::uint64_t(values)...};  // NOLINT(google-readability-casting)
}

class RandomFiles {
 public:
  RandomFiles(FilesRig::Directory directory, unsigned seed)
      : rig_(directory), random_(seed) {
    for (std::size_t i = 0; i < contents_.size(); ++i) {
      std::ofstream(PathOf(i)) << contents_.at(i);
    }
  }

  void Run(int steps) {
    using Step = void (RandomFiles::*)();
    using R = RandomFiles;
    static constexpr std::array<Step, 20> kSteps = {
        &R::OpenOne, &R::OpenOne, &R::Read,     &R::Read,     &R::Read,
        &R::Write,   &R::Write,   &R::Write,    &R::Write,    &R::Write,
        &R::Seek,    &R::Close,   &R::Copy,     &R::CopyOver, &R::SendFile,
        &R::Rarely,  &R::Read,    &R::LookInto, &R::Write,    &R::Write};
    for (int i = 0; i < steps; ++i) {
      const std::size_t step = Below(kSteps.size());
      INFO("step " << i << ", of kind " << step);
      (this->*kSteps.at(step))();
    }
    if (rig_.IsAway()) {
      rig_.ComeBack();
    }
    CheckHome();
  }
  [[nodiscard]] const FilesRig::Counts& counts() const { return rig_.counts(); }

 private:
  static constexpr std::size_t kFiles = 3;
  static constexpr std::size_t kZero = kFiles;  // the device
  struct Description {
    std::size_t file = 0;
    std::size_t position = 0;
  };

  std::size_t Below(std::size_t limit) { return random_() % limit; }
  // Open or not.
  int AnyNumber() {
    return FilesRig::kFirst +
           static_cast<int>(Below(FilesRig::kLast - FilesRig::kFirst + 1));
  }
  [[nodiscard]] int Lowest() const {
    int number = FilesRig::kFirst;
    while (open_.contains(number)) {
      ++number;
    }
    return number;
  }
  [[nodiscard]] bool IsFull() const { return Lowest() > FilesRig::kLast; }
  [[nodiscard]] std::string PathOf(std::size_t file) const {
    return file == kZero ? "/dev/zero"
                         : rig_.directory() + "/" + std::to_string(file);
  }
  // `numbers` are to be open; else it has to fail, and nothing comes.
  template <typename... T>
  std::optional<std::int64_t> On(std::initializer_list<int> numbers, int call,
                                 T... args) {
    const std::int64_t result = rig_.Call(call, ArgsOf(args...), Below(8) == 0);
    if (std::ranges::all_of(numbers,
                            [this](int one) { return open_.contains(one); })) {
      return result;
    }
    REQUIRE(result == -EBADF);
    return std::nullopt;
  }
  void Made(std::int64_t result, std::shared_ptr<Description> description) {
    REQUIRE(result == Lowest());
    open_[Lowest()] = std::move(description);
  }
  std::string Take(Description& from, std::size_t most) {
    if (from.file == kZero) {
      return std::string(most,
                         '\0');  // NOLINT(modernize-return-braced-init-list)
    }
    const std::string& all = contents_.at(from.file);
    std::string text = all.substr(std::min(from.position, all.size()), most);
    from.position += text.size();
    return text;
  }
  void Put(Description& to, const std::string& text) {
    if (to.file != kZero && !text.empty()) {
      std::string& all = contents_.at(to.file);
      all.resize(std::max(all.size(), to.position + text.size()));
      all.replace(to.position, text.size(), text);
      to.position += text.size();
    }
  }
  // What others find who have the same descriptions.
  void CheckHome() {
    rig_.AwaitWrites();
    for (const auto& [number, description] : open_) {
      REQUIRE(::lseek(number, 0, SEEK_CUR) ==
              static_cast<off_t>(description->position));
    }
    for (std::size_t i = 0; i < contents_.size(); ++i) {
      REQUIRE(ReadAllOf(PathOf(i)) == contents_.at(i));
    }
  }

  void OpenOne() {
    const std::size_t file = Below(kFiles + 1);
    const std::string path = PathOf(file);
    if (!IsFull()) {
      Made(On({}, SYS_openat, AT_FDCWD, path.c_str(), O_RDWR).value(),
           std::make_shared<Description>(file));
    }
  }
  void Read() {
    const int number = AnyNumber();
    std::string text(1 + Below(20), '?');
    if (auto size = On({number}, SYS_read, number, text.data(), text.size())) {
      REQUIRE(*size >= 0);
      REQUIRE(text.substr(0, static_cast<std::size_t>(*size)) ==
              Take(*open_.at(number), text.size()));
    }
  }
  void Write() {
    const int number = AnyNumber();
    const std::string text = std::to_string(random_());
    if (auto size = On({number}, SYS_write, number, text.data(), text.size())) {
      REQUIRE(*size == std::ssize(text));
      Put(*open_.at(number), text);
    }
  }
  void Seek() {
    const int number = AnyNumber();
    const std::size_t to = Below(100);
    if (auto result = On({number}, SYS_lseek, number, to, SEEK_SET)) {
      Description& its = *open_.at(number);
      its.position = its.file == kZero ? 0 : to;
      REQUIRE(*result == static_cast<std::int64_t>(its.position));
    }
  }
  void Close() {
    const int first = AnyNumber();
    const int last = Below(8) == 0 ? std::max(first, AnyNumber()) : first;
    REQUIRE((first == last ? On({first}, SYS_close, first)
                           : On({}, SYS_close_range, first, last, 0))
                .value_or(0) == 0);
    open_.erase(open_.lower_bound(first), open_.upper_bound(last));
  }
  void Copy() {
    const int number = AnyNumber();
    if (IsFull()) {
      return;
    }
    auto copy =
        Below(4) == 0
            ? On({number}, SYS_pidfd_getfd, self_.get(), number, 0)
            : On({number}, SYS_fcntl, number, F_DUPFD, FilesRig::kFirst);
    if (copy) {
      Made(*copy, open_.at(number));
    }
  }
  void CopyOver() {
    const int number = AnyNumber();
    const int copy = AnyNumber();
    if (auto result = On({number}, SYS_dup2, number, copy)) {
      REQUIRE(*result == copy);
      open_[copy] = open_.at(number);
    }
  }
  void SendFile() {
    const int to = AnyNumber();
    const int from = AnyNumber();
    if (!open_.contains(to) || !open_.contains(from) ||
        open_.at(from)->file == kZero ||
        open_.at(to)->file == open_.at(from)->file) {
      return;
    }
    const std::string text = Take(*open_.at(from), 10);
    REQUIRE(On({}, SYS_sendfile, to, from, 0, 10) == std::ssize(text));
    Put(*open_.at(to), text);
  }
  void LookInto() {
    const int number = AnyNumber();
    const std::string path = "/proc/self/fdinfo/" + std::to_string(number);
    const open_how how{};
    if (IsFull() || !open_.contains(number)) {
      return;
    }
    const auto info =
        On({}, SYS_openat2, AT_FDCWD, path.c_str(), &how, sizeof how);
    std::string text(100, '\0');
    REQUIRE(On({}, SYS_read, info.value(), text.data(), text.size()) > 0);
    REQUIRE_THAT(text, Catch::StartsWith(
                           "pos:\t" +
                           std::to_string(open_.at(number)->position) + "\n"));
    REQUIRE(On({}, SYS_close, info.value()) == 0);
  }
  void Rarely() {
    const std::size_t lost = Below(12);
    const std::size_t what = Below(6);
    if (!rig_.IsAway()) {
      rig_.Leave(lost);
    } else if (what <= 1) {
      rig_.GoOnward(lost);
    } else if (what == 2) {
      rig_.Fork(Below(2) == 0);
      CheckHome();
    } else if (what == 3) {
      msghdr message{};
      message.msg_controllen = CMSG_SPACE(sizeof(int));
      REQUIRE(On({}, SYS_sendmsg, 0, &message, 0) == 0);
      CheckHome();
    } else {
      rig_.ComeBack();
      CheckHome();
    }
  }

  FilesRig rig_;
  std::mt19937 random_;
  UniqueFd self_ = PidFdOpen(::getpid()).value();
  std::array<std::string, kFiles> contents_ = {"", "a short one",
                                               std::string(200, 'x')};
  std::map<int, std::shared_ptr<Description>> open_;
};

void CheckRandomFiles(unsigned seeds, int steps) {
  FilesRig::Counts seen;
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    INFO("seed " << seed);
    RandomFiles files(seed % 2 == 0 ? FilesRig::Directory::kHomes
                                    : FilesRig::Directory::kSeenByBoth,
                      seed);
    files.Run(steps);
    seen.let_through += files.counts().let_through;
    seen.here += files.counts().here;
    seen.posted += files.counts().posted;
  }
  CHECK(seen.let_through > 0);
  CHECK(seen.here > 0);
  CHECK(seen.posted > 0);
}

TEST_CASE("100,000 random steps on the files of both halves") {
  CheckRandomFiles(100, 1000);
}

}  // namespace
}  // namespace ssi::test
