// Registers of another CPU against this machine's kernel: in a stopped thread,
// and in the frames of handlers that return here.
#include "process/cpu/foreign_state.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstring>

#include <catch2/catch.hpp>

#include "process/cpu/cpu_features.h"
#include "support/traced_child.h"

namespace ssi::test {
namespace {

constexpr unsigned kAvxPart = 2;

XsaveLayout Here() {
  return XsaveLayout::Of(ThisCpu());
}

constexpr unsigned kMaskPart = 5;

// A CPU with its AVX registers 64 bytes further on. There is none, but one with
// AVX-512 registers at other places, where this one is an Intel or an AMD CPU.
XsaveLayout Elsewhere() {
  XsaveLayout layout = Here();
  for (auto& part : layout.parts) {
    if (part.number == kAvxPart) {
      part.offset += 64;
    } else if (part.number == kMaskPart && part.offset == 832) {
      part.offset = 576;
    }
  }
  return layout;
}

// The frame of one with AVX alone has no room for that.
bool CanPlay() {
  return Here().Find(kMaskPart) != nullptr;
}

TEST_CASE("the kernel has registers where CPUID says", "[process]") {
  TracedChild child(sigset_t{});
  auto state = child.tracee().GetExtendedState();
  REQUIRE(state);
  CHECK(state->size() == Here().Size());
  std::uint64_t features = 0;  // as the kernel tells debuggers
  std::memcpy(&features, state->data() + kFpxSwBytesOffset, sizeof features);
  CHECK(features == Here().Features());
  CHECK(features == ThisCpu().xcr0);
}

TEST_CASE("the kernel takes registers only after they are converted",
          "[process]") {
  if (!CanPlay()) {
    return;
  }
  TracedChild child(sigset_t{});
  XsaveLayout other{{{kAvxPart, 640, 256}}};
  std::vector<std::byte> area(other.Size());
  std::uint64_t in_use = 1U << kAvxPart;
  std::memcpy(area.data() + 512, &in_use, sizeof in_use);
  std::fill_n(area.begin() + 640, 256, std::byte{0x77});
  CHECK_FALSE(child.tracee().SetExtendedState(area));
  auto converted = ConvertState(area, other, Here());
  REQUIRE(converted);
  REQUIRE(child.tracee().SetExtendedState(*converted));
  auto state = child.tracee().GetExtendedState();
  REQUIRE(state);
  CHECK(std::count(state->begin() + 576, state->begin() + 832,
                   std::byte{0x77}) == 256);
}

// ---- handlers ---------------------------------------------------------------

// With `pattern` in a register, its upper half in AVX's, a signal is raised;
// what the register holds afterwards is left in `pattern`.
void RaiseWith(std::array<std::uint64_t, 4>& pattern, int signal) {
  long number = SYS_tgkill;
  long process = ::getpid();
  long thread = ::gettid();
  asm volatile(
      "vmovdqu (%[pattern]), %%ymm15\n\t"
      "syscall\n\t"
      "vmovdqu %%ymm15, (%[pattern])"
      : "+a"(number)
      : [pattern] "r"(pattern.data()), "D"(process), "S"(thread),
        "d"(static_cast<long>(signal))
      : "rcx", "r11", "xmm15", "memory");
}

constexpr std::array<std::uint64_t, 4> kFirst = {1, 2, 3, 4};
constexpr std::array<std::uint64_t, 4> kSecond = {5, 6, 7, 8};

// Two handlers, one on a stack of its own above the other; in the second one it
// stops. Status 0 where each finds its register again.
[[noreturn]] void RunHandlers() {
  constexpr std::size_t kStack = 64 << 10;
  stack_t stack{};
  stack.ss_sp = ::mmap(nullptr, kStack, PROT_READ | PROT_WRITE,
                       MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  stack.ss_size = kStack;
  ::sigaltstack(&stack, nullptr);
  struct sigaction action {};
  action.sa_handler = [](int) {
    auto pattern = kSecond;
    RaiseWith(pattern, SIGUSR2);
    if (pattern != kSecond) {
      ::_exit(2);
    }
    asm volatile("vzeroall" ::: "memory");
  };
  ::sigaction(SIGUSR1, &action, nullptr);
  action.sa_flags = SA_ONSTACK;
  action.sa_handler = [](int) {
    asm volatile("vzeroall" ::: "memory");
    ::kill(::getpid(), SIGSTOP);
  };
  ::sigaction(SIGUSR2, &action, nullptr);
  auto pattern = kFirst;
  RaiseWith(pattern, SIGUSR1);
  ::_exit(pattern == kFirst ? 0 : 1);
}

class InHandlers {
 public:
  InHandlers() {
    std::array<int, 2> fast_path{};
    REQUIRE(::pipe2(fast_path.data(), O_CLOEXEC) == 0);
    pid_ = ::fork();
    if (pid_ == 0) {
      char byte = 0;
      (void)!::read(fast_path[0], &byte, 1);
      RunHandlers();
    }
    REQUIRE(tracee().Seize(PTRACE_O_EXITKILL));
    REQUIRE(::write(fast_path[1], "", 1) == 1);
    ::close(fast_path[0]);
    ::close(fast_path[1]);
    for (int signal : {SIGUSR1, SIGUSR2, SIGSTOP}) {
      auto stop = tracee().Wait();
      REQUIRE(stop);
      REQUIRE(stop->value == signal);
      if (signal != SIGSTOP) {
        REQUIRE(tracee().Continue(signal));
      }
    }
    auto vmas = ReadVmaRanges(HostPid{pid_});
    REQUIRE(vmas);
    for (const auto& vma : *vmas) {
      image.areas.push_back({vma});
      if (vma.prot == (PROT_READ | PROT_WRITE)) {
        contents.push_back({vma.start, vma.size()});
      }
    }
    auto& thread = image.threads.emplace_back();
    thread.registers = *tracee().GetRegisters();
    thread.extended_state = *tracee().GetExtendedState();
  }
  ~InHandlers() {
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, __WALL);
  }
  InHandlers(const InHandlers&) = delete;
  InHandlers& operator=(const InHandlers&) = delete;
  InHandlers(InHandlers&&) = delete;
  InHandlers& operator=(InHandlers&&) = delete;

  [[nodiscard]] Tracee tracee() const { return Tracee(HostPid{pid_}); }
  [[nodiscard]] std::vector<std::uint64_t> Frames() const {
    return FindFrameStates(HostPid{pid_}, image.areas, contents,
                           Raw(image.threads[0].registers.sp()));
  }
  // As if it had come from there in the middle of its handlers.
  void PlayFrom(const XsaveLayout& there) {
    for (std::uint64_t address : Frames()) {
      std::vector<std::byte> area(Here().Size() + sizeof kMagicEnd);
      REQUIRE(ReadMemory(HostPid{pid_}, RemoteAddr{address}, area));
      REQUIRE(ConvertFrameState(area, Here(), there));
      REQUIRE(WriteMemory(HostPid{pid_}, RemoteAddr{address}, area));
    }
    auto& state = image.threads[0].extended_state;
    state = *ConvertState(state, Here(), there);
    image.state_layout = there;
  }
  int End() const {
    REQUIRE(tracee().Continue());
    auto stop = tracee().Wait();
    REQUIRE(stop);
    INFO(stop->Describe());
    REQUIRE(stop->kind == Stop::Kind::kExited);
    return stop->value;
  }
  Status Adapt() {
    SSI_TRY(AdaptRegisters(image, Here()));
    return AdaptFrames(image, contents, HostPid{pid_}, Here());
  }

  ProcessImage image;
  std::vector<MemoryRun> contents;

 private:
  pid_t pid_ = -1;
};

TEST_CASE("handlers that were entered on another CPU return here",
          "[process]") {
  if (!CanPlay()) {
    return;
  }
  InHandlers child;
  REQUIRE(child.Frames().size() == 2);
  child.PlayFrom(Elsewhere());
  SECTION("as they are, the kernel takes other bytes for their registers") {
    CHECK(child.End() != 0);
  }
  SECTION("converted, with their registers") {
    REQUIRE(child.Adapt());
    CHECK(child.image.threads[0].extended_state.size() == Here().Size());
    REQUIRE(
        child.tracee().SetExtendedState(child.image.threads[0].extended_state));
    CHECK(child.End() == 0);
  }
}

TEST_CASE("register state is not converted between equal CPUs", "[process]") {
  if (!CanPlay()) {
    return;
  }
  InHandlers child;
  child.image.state_layout = Here();
  auto before = child.image.threads[0].extended_state;
  REQUIRE(child.Adapt());
  CHECK(child.image.threads[0].extended_state == before);
  CHECK(child.End() == 0);
}

TEST_CASE("a stack for handlers must have room for this CPU's registers",
          "[process]") {
  InHandlers child;
  child.image.state_layout = XsaveLayout{};
  child.image.threads[0].extended_state.resize(kMinXsaveSize);
  child.image.threads[0].alternate_stack = {.sp = 4096, .flags = 0, .size = 1};
  auto refused = child.Adapt();
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message,
             Catch::Contains("its signal stack has 1 bytes"));
}

}  // namespace
}  // namespace ssi::test
