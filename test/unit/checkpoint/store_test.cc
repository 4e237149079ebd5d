#include "checkpoint/store/store.h"

#include <signal.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include <catch2/catch.hpp>

#include "checkpoint/files/copy_file.h"
#include "checkpoint/store/job_lock.h"
#include "checkpoint/store/layout.h"
#include "checkpoint/store/packing.h"
#include "checkpoint/store/scratch_directory.h"
#include "support/child.h"
#include "support/small_disk.h"
#include "support/without_locks.h"

namespace ssi::checkpoint {
namespace {

using Catch::Contains;
namespace fs = std::filesystem;

// Bytes that do not compress.
std::string Noise(std::size_t size) {
  std::string bytes(size, '\0');
  std::ifstream("/dev/urandom")
      .read(bytes.data(), static_cast<std::streamsize>(size));
  return bytes;
}

void WriteTo(const std::string& path, const std::string& contents) {
  std::ofstream(path, std::ios::binary) << contents;
}

Status TakeOne(const Store& store, const std::string& contents) {
  SSI_ASSIGN(Draft draft, store.Begin());
  SSI_ASSIGN(std::string images, draft.Subdirectory(kImagesName));
  WriteTo(images + "/pages-1.img", contents);
  Manifest manifest;
  manifest.set_job("7");
  return draft.Finish(manifest);
}

// A directory with one complete checkpoint.
class WithOne {
 public:
  WithOne() : store_(*Store::OpenToWrite(directory())) {
    REQUIRE(TakeOne(store_, contents_));
  }
  [[nodiscard]] std::string directory() const {
    return temporary_.path() + "/c";
  }
  [[nodiscard]] const std::string& contents() const { return contents_; }
  Store& store() { return store_; }
  [[nodiscard]] std::vector<unsigned> Numbers() const {
    auto numbers = store_.Numbers();
    REQUIRE(numbers);
    return *numbers;
  }

 private:
  test::TemporaryDirectory temporary_;
  std::string contents_ = Noise(300'000) + std::string(2'000'000, 'x');
  Store store_;
};

TEST_CASE("a checkpoint is read as it was written") {
  WithOne one;
  CHECK(one.Numbers() == std::vector<unsigned>{1});
  auto manifest = one.store().Read(1);
  REQUIRE(manifest);
  CHECK(manifest->job() == "7");
  REQUIRE(manifest->stored_size() == 1);
  CHECK(one.store().CheckFiles(1, *manifest));
  std::string out = one.directory() + "/out";
  REQUIRE(Unpack(one.store().PathOf(1), manifest->stored(0), out));
  CHECK(test::ReadAllOf(out) == one.contents());
  CHECK(fs::file_size(one.store().PathOf(1) + "/criu/pages-1.img.zst") <
        400'000);
}

TEST_CASE("files of every size are unpacked as they were") {
  test::TemporaryDirectory directory;
  std::size_t size = GENERATE(0U, 1U, 131'071U, 131'072U, 131'073U, 1'000'000U);
  std::string contents = Noise(size / 2) + std::string(size - size / 2, 'y');
  WriteTo(directory.path() + "/file", contents);
  auto packed = Pack(directory.path(), "file", StoredFile::ZSTD);
  REQUIRE(packed);
  REQUIRE(Unpack(directory.path(), *packed, directory.path() + "/again"));
  CHECK(test::ReadAllOf(directory.path() + "/again") == contents);
}

TEST_CASE("a file of a checkpoint that was damaged is named") {
  WithOne one;
  std::string file = one.store().PathOf(1) + "/criu/pages-1.img.zst";
  SECTION("changed") {
    std::fstream stream(file, std::ios::in | std::ios::out | std::ios::binary);
    stream.seekg(1000);
    char byte = static_cast<char>(stream.get());
    stream.seekp(1000);
    stream.put(static_cast<char>(byte ^ 1));
  }
  SECTION("cut") {
    fs::resize_file(file, 1000);
  }
  SECTION("gone") {
    fs::remove(file);
  }
  auto status = one.store().CheckFiles(1, *one.store().Read(1));
  REQUIRE_FALSE(status);
  CHECK_THAT(status.error().message, Contains("pages-1.img"));
}

TEST_CASE("a draft that is given up leaves nothing") {
  WithOne one;
  {
    auto draft = one.store().Begin();
    REQUIRE(draft);
    WriteTo(draft->directory() + "/half", "half");
    CHECK(one.Numbers() == std::vector<unsigned>{1});
  }
  for (const auto& entry : fs::directory_iterator(one.directory())) {
    CHECK_THAT(entry.path().filename(), !Catch::StartsWith("."));
  }
}

TEST_CASE("a writer that is killed harms nothing, and the next one clears up") {
  WithOne one;
  pid_t child = ::fork();
  if (child == 0) {
    auto draft = one.store().Begin();
    if (draft) {
      WriteTo(draft->directory() + "/half", "half");
    }
    ::kill(::getpid(), SIGKILL);
  }
  ::waitpid(child, nullptr, 0);
  std::string left = fmt::format("{}/.2.ssi-{}", one.directory(), child);
  REQUIRE(fs::exists(left + "/half"));
  CHECK(one.Numbers() == std::vector<unsigned>{1});
  REQUIRE(one.store().Begin());
  CHECK_FALSE(fs::exists(left));
  CHECK(one.store().CheckFiles(1, *one.store().Read(1)));
}

TEST_CASE("a full disk is reported and the older checkpoint is kept") {
  test::TemporaryDirectory directory;
  std::string said =
      test::OnSmallDisk(directory.path(), "size=1m", [&directory] {
        auto store = Store::OpenToWrite(directory.path());
        if (!store) {
          return store.error().message;
        }
        auto first = TakeOne(*store, Noise(200'000));
        auto second = TakeOne(*store, Noise(600'000));
        bool good = first && store->CheckFiles(1, *store->Read(1)) &&
                    store->Numbers()->size() == 1;
        return (good ? "1 is good; " : "1 is lost; ") +
               (second ? "2 fits" : second.error().message);
      });
  CHECK_THAT(said, Catch::StartsWith("1 is good; ") &&
                       Contains("No space left on device"));
}

TEST_CASE("a file is copied to another file system, with its holes") {
  test::TemporaryDirectory directory;
  test::TemporaryDirectory disk;
  const std::string file = directory.path() + "/file";
  const std::string contents =
      Noise(100'000) + std::string(4'000'000, '\0') + Noise(5000);
  WriteTo(file, contents.substr(0, 100'000));
  fs::resize_file(file, 4'100'000);
  std::ofstream(file, std::ios::app | std::ios::binary)
      << contents.substr(4'100'000);
  std::string said = test::OnSmallDisk(disk.path(), "size=1m", [&] {
    auto way = CopyFile(file, disk.path() + "/copy");
    return way ? test::ReadAllOf(disk.path() + "/copy") == contents
                     ? "equal"
                     : "different"
               : way.error().message;
  });
  CHECK(said == "equal");
}

TEST_CASE("an unwritable directory is reported") {
  test::TemporaryDirectory directory;
  std::string said =
      test::OnSmallDisk(directory.path(), "size=1m", [&directory] {
        ::mount("none", directory.path().c_str(), nullptr,
                MS_REMOUNT | MS_RDONLY, nullptr);
        auto store = Store::OpenToWrite(directory.path() + "/c");
        return store ? "writable" : store.error().message;
      });
  CHECK_THAT(said, Contains("Read-only file system") && Contains("/c"));
}

TEST_CASE("a directory without a checkpoint is reported") {
  test::TemporaryDirectory directory;
  auto store = Store::OpenToRead(directory.path());
  REQUIRE_FALSE(store);
  CHECK_THAT(store.error().message, Contains("no complete checkpoint"));
}

TEST_CASE("the newest checkpoints are kept, and the programs that they need") {
  WithOne one;
  WriteTo(one.directory() + "/libold.so", "old");
  WriteTo(one.directory() + "/libnew.so", "new");
  auto old =
      one.store().programs().Keep(one.directory() + "/libold.so", "/l.so");
  auto fresh =
      one.store().programs().Keep(one.directory() + "/libnew.so", "/l.so");
  REQUIRE(old);
  REQUIRE(fresh);
  REQUIRE(one.store().programs().Settle());
  for (int i = 0; i < 2; ++i) {
    auto draft = one.store().Begin();
    REQUIRE(draft);
    Manifest manifest;
    *manifest.add_programs() = *fresh;
    REQUIRE(draft->Finish(manifest));
  }
  REQUIRE(one.store().Prune(2));
  CHECK(one.Numbers() == std::vector<unsigned>{2, 3});
  CHECK_FALSE(fs::exists(one.store().programs().PathOf(*old)));
  CHECK(test::ReadAllOf(one.store().programs().PathOf(*fresh)) == "new");
}

TEST_CASE("only one copy of a job can run") {
  test::TemporaryDirectory directory;
  const JobLockHolder first{"n1", 4711, 1'790'000'000};
  const JobLockHolder second{"n2", 12, 1'790'000'009};
  {
    auto running = JobLock::Lock(directory.path(), first);
    REQUIRE(running);
    CHECK_FALSE(running->before());
    auto refused = JobLock::Lock(directory.path(), second);
    REQUIRE_FALSE(refused);
    CHECK_THAT(refused.error().message,
               Contains("is already running, on n1 as process 4711"));
  }
  auto running = JobLock::Lock(directory.path(), second);
  REQUIRE(running);
  CHECK_FALSE(running->before());
}

TEST_CASE("a runner that was killed is known to the next one") {
  test::TemporaryDirectory directory;
  const JobLockHolder first{"n1", 4711, 1'790'000'000};
  pid_t child = ::fork();
  if (child == 0) {
    auto running = JobLock::Lock(directory.path(), first);
    ::kill(::getpid(), SIGKILL);
  }
  ::waitpid(child, nullptr, 0);
  auto running = JobLock::Lock(directory.path(), {"n1", 12, 1'790'000'009});
  REQUIRE(running);
  CHECK(running->before() == first);
}

TEST_CASE("without locks scratch directories work and none is removed") {
  test::WithoutLocks(ENOLCK, [] {
    const auto first = ScratchDirectory::Make();
    const auto second = ScratchDirectory::Make();
    REQUIRE(first);
    REQUIRE(second);
    CHECK(::access(first->path().c_str(), F_OK) == 0);
  });
}

TEST_CASE("pruning leaves the user's entries in place") {
  WithOne one;
  const fs::path path =
      fs::path(one.directory()) / GENERATE("1/U", "2", "2/U", "100/manifest",
                                           "100/files/U", ".1.old/U", ".1.5/U",
                                           ".1.images/U", ".3.swp", "kept/U");
  fs::create_directories(path.parent_path());
  WriteTo(path, "a result of the program");
  REQUIRE(TakeOne(one.store(), "second"));
  CHECK(one.Numbers().size() == 2);
  REQUIRE(one.store().Prune(0));
  CHECK(one.Numbers().empty());
  CHECK(test::ReadAllOf(path) == "a result of the program");
}

TEST_CASE("the user's files are not taken for the lock or the end marker") {
  const test::TemporaryDirectory directory;
  const std::string path = directory.path() + GENERATE("/lock", "/ended");
  CHECK(ChooseStore(directory.path(), {}) == directory.path());
  WriteTo(path, "mine");
  CHECK(ChooseStore(directory.path(), {}) != directory.path());
  (void)JobLock::Lock(directory.path(), {"n1", 1, 1});
  MarkJobUnfinished(directory.path());
  CHECK(test::ReadAllOf(path) == "mine");
}

}  // namespace
}  // namespace ssi::checkpoint
