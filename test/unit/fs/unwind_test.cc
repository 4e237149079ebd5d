// Runs the real fast path code in a child, and stops it at each instruction in
// turn.
#include "fs/fast_path/unwind.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <cstring>
#include <filesystem>
#include <functional>

#include <catch2/catch.hpp>

#include "supervisor/call_table.h"
#include "support/child.h"
#include "support/traced_child.h"

namespace ssi::fast_path {
namespace {

std::uint64_t AddressOf(const void* pointer) {
  return reinterpret_cast<std::uint64_t>(pointer);
}

// With a directory as its working one, and a file as number kFile.
class SteppedFastPath {
 public:
  static constexpr int kFile = 900;
  static constexpr std::size_t kSize = SSI_FAST_PATH_CODE_SIZE + sizeof(Page);
  static constexpr std::uint64_t kCall = 0x1234'5000;

  SteppedFastPath()
      : code_(static_cast<std::byte*>(
            ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE | PROT_EXEC,
                   MAP_SHARED | MAP_ANONYMOUS, -1, 0))) {
    REQUIRE(code_ != MAP_FAILED);
    std::ranges::copy(Code(), code_);
    const UniqueFd directory(
        ::open(directory_.path().c_str(), O_PATH | O_CLOEXEC));
    const UniqueFd file(
        ::open(PathOf("file").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    const UniqueFd given(::dup2(directory.get(), kWorkingDirectory));
    const UniqueFd opened(::dup2(file.get(), kFile));
    struct stat info {};
    REQUIRE(::fstat(file.get(), &info) == 0);
    page().roots[0].device = info.st_dev;
    page().root_count = 1;
    page().may_change = true;
    page().order.acquire_mode = AcquireMode::kCount;
    page().order.may_release = true;
    std::ranges::copy(supervisor::AllAtForms(), std::begin(page().at_forms));
    page().working = Area::kStatic;
    child_.emplace(sigset_t{}, test::TracedChild::Compute);
  }
  ~SteppedFastPath() { ::munmap(code_, kSize); }
  SteppedFastPath(const SteppedFastPath&) = delete;
  SteppedFastPath& operator=(const SteppedFastPath&) = delete;
  SteppedFastPath(SteppedFastPath&&) = delete;
  SteppedFastPath& operator=(SteppedFastPath&&) = delete;

  [[nodiscard]] Page& page() const {
    return *reinterpret_cast<Page*>(code_ + SSI_FAST_PATH_CODE_SIZE);
  }
  [[nodiscard]] std::string PathOf(const std::string& name) const {
    return directory_.path() + "/" + name;
  }
  [[nodiscard]] const test::TracedChild& child() const { return *child_; }

  // `undo` says whether the call has had its effect, and takes that back.
  void CheckEachStop(std::uint64_t number, const CallArgs& args,
                     std::int64_t result, const std::function<bool()>& undo) {
    const Registers start = Start(number, args);
    int steps = 0;
    for (bool is_through = false; !is_through; ++steps) {
      INFO("call " << number << " after " << steps << " steps");
      const Registers stopped = Step(start, steps);
      is_through = !IsInside(stopped);
      const auto out = is_through
                           ? stopped
                           : Unwind(child().pid(), stopped,
                                    RemoteAddr{AddressOf(code_)}, &page());
      REQUIRE(out);
      const bool is_made = undo();
      user_regs_struct want = start.raw();
      want.rip = is_made ? kCall + 2 : kCall;
      want.rax = is_made ? static_cast<std::uint64_t>(result) : number;
      REQUIRE(Shown(out->raw()) == Shown(want));
      REQUIRE((is_made || !is_through));
    }
    CHECK(steps > 50);
  }

 private:
  static std::vector<std::uint64_t> Shown(const user_regs_struct& r) {
    return {r.rip, r.rsp, r.rax, r.rdi, r.rsi, r.rdx, r.r10, r.r8,
            r.r9,  r.rbx, r.rbp, r.r12, r.r13, r.r14, r.r15};
  }
  [[nodiscard]] bool IsInside(const Registers& registers) const {
    return Raw(registers.ip()) - AddressOf(code_) < SSI_FAST_PATH_CODE_SIZE;
  }
  [[nodiscard]] Registers Start(std::uint64_t number,
                                const CallArgs& args) const {
    const auto* head = reinterpret_cast<const CodeHead*>(code_);
    user_regs_struct raw =
        child()
            .tracee()
            .GetRegisters()
            ->ForCall(RemoteAddr{AddressOf(code_) + head->entry}, number, args)
            .raw();
    raw.rcx = kCall;
    raw.rbx = 11;
    raw.rbp = 12;
    raw.r12 = 13;
    raw.r13 = 14;
    raw.r14 = 15;
    raw.r15 = 16;
    return Registers(raw);
  }
  [[nodiscard]] Registers Step(Registers now, int steps) const {
    const Tracee tracee = child().tracee();
    REQUIRE(tracee.SetRegisters(now));
    for (int i = 0; i < steps; ++i) {
      (void)tracee.SingleStep(0);
      (void)tracee.Wait();
    }
    return *tracee.GetRegisters();
  }

  test::TemporaryDirectory directory_;
  std::byte* code_;
  std::optional<test::TracedChild> child_;
};

TEST_CASE("a thread leaves the fast path with its call made at most once") {
  SteppedFastPath fast_path;
  fast_path.CheckEachStop(
      SYS_mkdir, {AddressOf("new"), 0700, 3, 4, 5, 6}, 0, [&] {
        const bool is_made = std::filesystem::remove(fast_path.PathOf("new"));
        REQUIRE((std::exchange(fast_path.page().order.acquires, 0) != 0) ==
                is_made);
        return is_made;
      });
  fast_path.page().files[SteppedFastPath::kFile] = FileState::kShared;
  fast_path.CheckEachStop(
      SYS_pwrite64, {SteppedFastPath::kFile, AddressOf("ab"), 2, 0, 5, 6}, 2,
      [&] {
        const bool is_made =
            std::filesystem::file_size(fast_path.PathOf("file")) > 0;
        std::filesystem::resize_file(fast_path.PathOf("file"), 0);
        return is_made;
      });
}

TEST_CASE("a thread leaves the fast path with the write ring unlocked") {
  SteppedFastPath fast_path;
  Ring& ring = fast_path.page().ring;
  ring.holder = Ring::kIdle;
  fast_path.page().files[7] = FileState::kWriteBehind;
  fast_path.CheckEachStop(SYS_write, {7, AddressOf("ab"), 2, 4, 5, 6}, 2, [&] {
    REQUIRE(ring.holder == Ring::kIdle);
    return std::exchange(ring.end, 0) == sizeof(RingWrite) + 2;
  });
}

TEST_CASE("a thread leaves the fast path with its open recorded") {
  SteppedFastPath fast_path;
  auto injector = fast_path.child().Inject();
  REQUIRE(injector.Call(SYS_close, {0}));
  REQUIRE(injector.End());
  FdSlot& first = fast_path.page().fd_slots[0];
  first = FdSlot::kFreed;
  fast_path.page().opens_below = 1;
  fast_path.CheckEachStop(
      SYS_open, {AddressOf("file"), O_RDONLY, 0, 4, 5, 6}, 0, [&] {
        auto closer = fast_path.child().Inject();
        const bool is_made = closer.Call(SYS_close, {0}) == 0;
        REQUIRE(closer.End());
        REQUIRE(IsDeferred(std::exchange(first, FdSlot::kFreed)) == is_made);
        return is_made;
      });
}

TEST_CASE("a thread leaves the fast path with its file created at most once") {
  SteppedFastPath fast_path;
  auto injector = fast_path.child().Inject();
  REQUIRE(injector.Call(SYS_close, {0}));
  REQUIRE(injector.Call(SYS_dup2, {kWorkingDirectory, kFirstReservedFd}));
  REQUIRE(injector.End());
  fast_path.page().working = fast_path.page().roots[0].area = Area::kMount;
  FdSlot& first = fast_path.page().fd_slots[0];
  first = FdSlot::kFreed;
  fast_path.page().opens_below = 1;
  fast_path.CheckEachStop(
      SYS_open, {AddressOf("new"), O_WRONLY | O_CREAT | O_EXCL, 0400, 4, 5, 6},
      0, [&] {
        auto closer = fast_path.child().Inject();
        (void)closer.Call(SYS_close, {0});
        REQUIRE(closer.End());
        const bool is_made = std::filesystem::remove(fast_path.PathOf("new"));
        REQUIRE(IsDeferred(std::exchange(first, FdSlot::kFreed)) == is_made);
        return is_made;
      });
}

}  // namespace
}  // namespace ssi::fast_path
