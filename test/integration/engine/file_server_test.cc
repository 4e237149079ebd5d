#include "fs/away/file_server.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>

#include <catch2/catch.hpp>

#include "remote/sandbox/sandbox.h"
#include "support/child.h"

namespace ssi {
namespace {

template <typename T>
T Taken(Result<T> result) {
  INFO((result ? "" : result.error().message));
  REQUIRE(result);
  return *std::move(result);
}

// A sandbox, and files of this process in it.
class Served {
 public:
  Served() : sandbox_(Taken(Sandbox::Make())) {
    server_ = Taken(FileServer::Start(loop_, Taken(sandbox_.TakeFileDevice())));
  }

  std::uint64_t Add(const std::string& bytes) {
    FileServer::Hooks hooks;
    hooks.fetch = [this, bytes](std::uint64_t name,
                                const ServedFile::Question& question) {
      ++questions;
      ServedFile::Answer answer;
      if (question.kind == ServedFile::Question::Kind::kSeek) {
        answer.position = question.range.offset + 1;
      } else {
        answer.bytes = bytes.substr(question.range.offset, question.range.size);
      }
      loop_.Post([this, name, id = question.id, answer] {
        server_->Reply(name, id, answer);
      });
    };
    hooks.closed = [this] {
      ++closed;
    };
    file = server_->Add(bytes.size(), "", std::move(hooks));
    return file;
  }
  UniqueFd Open(std::uint64_t name) {
    auto opened = sandbox_.OpenFile(name);
    server_->OnOpened(name);
    return Taken(std::move(opened));
  }
  // What `work` returns, which may wait for the loop.
  template <typename Work>
  auto Run(Work work) {
    auto done = std::async(std::launch::async, work);
    while (done.wait_for(std::chrono::seconds(0)) !=
           std::future_status::ready) {
      loop_.run_for(std::chrono::milliseconds(1));
      loop_.restart();
    }
    return done.get();
  }

  std::atomic<int> questions = 0;
  int closed = 0;
  std::uint64_t file = 0;

 private:
  Loop loop_;
  Sandbox sandbox_;
  std::shared_ptr<FileServer> server_;
};

std::string ReadAll(const UniqueFd& file) {
  std::string all;
  std::string part(5000, '\0');
  for (ssize_t n = 0; (n = ::read(file.get(), part.data(), part.size())) > 0;) {
    all.append(part, 0, static_cast<std::size_t>(n));
  }
  return all;
}

}  // namespace

TEST_CASE("a remote file is read through the local page cache") {
  if (::access("/dev/fuse", R_OK | W_OK) != 0) {
    test::SkipTest("this user may not open /dev/fuse");
  }
  Served served;
  std::string bytes;
  for (int i = 0; bytes.size() < 700'000; ++i) {
    bytes += std::to_string(i) + "\n";
  }
  {
    const UniqueFd file = served.Open(served.Add(bytes));
    CHECK(served.Run([&file] { return ReadAll(file); }) == bytes);
    const int asked = served.questions;
    CHECK(asked > 0);
    CHECK(served.Run([&file] {
      ::lseek(file.get(), 0, SEEK_SET);
      return ReadAll(file);
    }) == bytes);
    CHECK(served.questions == asked);
    CHECK(served.Run([&file] { return ::lseek(file.get(), 40, SEEK_HOLE); }) ==
          41);
    CHECK(served.closed == 0);
  }
  while (served.closed == 0) {
    served.Run([] { return 0; });
  }
}

}  // namespace ssi
