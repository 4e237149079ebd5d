// Connects the home and remote halves of src/fs in one process, without a
// guest or a network. Used by both_halves_test.cc.
#ifndef SSI_TEST_UNIT_FS_RIG_H_
#define SSI_TEST_UNIT_FS_RIG_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fs/away/file_calls.h"
#include "fs/away/local_files.h"
#include "fs/home/home_files.h"
#include "support/child.h"

namespace ssi::test {

// The test process acts as the stand-in, with the fds from kFirst on. A map of
// duplicates models the guest's fd table, and a set models its filter.
class FilesRig final : private GuestProcessInterface,
                       private SandboxInterface,
                       private GuestThreadInterface {
 public:
  static constexpr int kFirst = 200;
  static constexpr int kLast = 211;
  enum class Directory : std::uint8_t { kSeenByBoth, kHomes };

  explicit FilesRig(Directory directory);
  ~FilesRig();
  FilesRig(const FilesRig&) = delete;
  FilesRig& operator=(const FilesRig&) = delete;
  FilesRig(FilesRig&&) = delete;
  FilesRig& operator=(FilesRig&&) = delete;

  [[nodiscard]] const std::string& directory() const {
    return directory_.path();
  }
  // Makes a call as the program would. With `torn`, its wait is interrupted
  // after the request has gone home.
  std::int64_t Call(int number, const CallArgs& args, bool torn = false);

  // `lost` selects a migrating file that the target fails to open.
  void Leave(std::size_t lost);
  void GoOnward(std::size_t lost);
  void ComeBack();
  // Continues as the child or as the parent.
  void Fork(bool as_child);
  [[nodiscard]] bool IsAway() const { return away_ != nullptr; }
  // Waits until write-behind has drained.
  void AwaitWrites();

  // Data calls, counted by how they were executed.
  struct Counts {
    int let_through = 0;
    int here = 0;
    int posted = 0;
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }

 private:
  void Arrive(std::vector<SharedFile> files, std::size_t lost);
  void NewGuest();
  void Stop();
  std::int64_t AtHome(int number, CallArgs args);
  std::int64_t ByGuestKernel(int number, CallArgs args);

  [[nodiscard]] HostPid pid() const override { return HostPid{::getpid()}; }
  [[nodiscard]] bool HasThread(HostPid thread) const override {
    return thread == pid();
  }
  [[nodiscard]] bool HasOneThread() const override { return true; }
  [[nodiscard]] bool IsSizeLimited() const override { return false; }
  [[nodiscard]] bool IsFreezing() const override { return false; }
  void Send(proto::FrameType type, std::uint64_t id,
            std::initializer_list<std::span<const std::byte>> parts) override;
  void TellHome(const Change& change) override;
  void HoldThreads(HostPid spared) override { stops_ |= spared != pid(); }
  [[nodiscard]] bool IsStill() const override { return true; }
  void ReleaseThreads() override {}
  Result<std::int64_t> Inject(HostPid /*thread*/, std::uint64_t /*number*/,
                              const CallArgs& /*args*/) override {
    return Fail(ErrorCode::kUnsupported, "no process");
  }
  [[nodiscard]] const MappedFile* FileOf(const Vma& /*vma*/) const override {
    return nullptr;
  }
  [[nodiscard]] std::span<const MappedFile> mapped_files() const override {
    return {};
  }
  void OnMapped(std::uint64_t /*address*/,
                const MappedFile& /*file*/) override {}
  void OnSlowedByMemory(int /*calls*/) override {}
  void OnFilesReady() override {}
  LocalFiles& local_files() override { return local_; }
  void ReleaseUnmappedData() override {}
  [[nodiscard]] bool AllowsPathCalls() const override { return false; }
  SandboxInterface& sandbox() override { return *this; }
  std::shared_ptr<FileServer> Server() override { return nullptr; }
  Result<UniqueFd> OpenServed(std::uint64_t /*name*/) override {
    return Fail(ErrorCode::kUnsupported, "no server");
  }

  void Answer(std::int64_t result) override;
  void ContinueInKernel() override;
  void SendHome(const Notification& call) override;
  void ComeHome(const Notification& call, std::string_view reason) override;
  bool Ask(int number, const CallArgs& args, Finish finish) override;
  void Tell(const Change& change) override { TellHome(change); }
  Status AddFd(int fd, int at) override;
  void RequestStop() override { stops_ = true; }
  [[nodiscard]] bool IsTorn() const override { return wait_ == Wait::kTorn; }
  [[nodiscard]] bool IsResumedWrite() const override { return false; }
  void Count(const Notification& call, Made made) override;

  enum class Wait : std::uint8_t { kWhole, kToBeTorn, kTorn };

  TemporaryDirectory directory_;
  Loop loop_;
  SharedDirectories directories_;
  MappedFiles mapped_;
  HashCache hashes_;
  LocalFiles local_{hashes_, directories_};
  std::unique_ptr<HomeFiles> home_;
  std::unique_ptr<RemoteFiles> away_;
  std::unique_ptr<FileCalls> calls_;
  std::map<int, UniqueFd> guest_;
  std::set<int> let_through_;
  Notification call_;
  std::optional<std::int64_t> answer_;
  Wait wait_ = Wait::kWhole;
  bool stops_ = false;  // after the call
  Counts counts_;
};

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_FS_RIG_H_
