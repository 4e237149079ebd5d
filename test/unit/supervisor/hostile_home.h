// Checks home's argument layout against malformed requests: guard bytes
// surround the window, and every pointer that the kernel would get is
// validated. Used by the hostile tests in this directory.
#ifndef SSI_TEST_UNIT_SUPERVISOR_HOSTILE_HOME_H_
#define SSI_TEST_UNIT_SUPERVISOR_HOSTILE_HOME_H_

#include <algorithm>
#include <array>
#include <cstring>
#include <span>
#include <vector>

#include <catch2/catch.hpp>

#include "supervisor/args.h"
#include "supervisor/option_args.h"

namespace ssi::supervisor {

inline constexpr std::uint64_t kWindow = 0x7000'0000'0000;
inline constexpr std::size_t kWindowSize = 64 << 10;
inline constexpr std::size_t kGuard = 4096;

struct Home {
  Home() : memory(kWindowSize + 2 * kGuard, std::byte{0x5a}) {}

  Result<LaidOutCall> Lay(const RequestHead& head,
                          std::span<const std::byte> data) {
    RequestView view{head, data};
    return LayOut(view, Window(), RemoteAddr{kWindow});
  }
  std::span<std::byte> Window() {
    return std::span(memory).subspan(kGuard, kWindowSize);
  }
  bool GuardsAreWhole() const {
    for (std::size_t i = 0; i < kGuard; ++i) {
      if (memory[i] != std::byte{0x5a} ||
          memory[memory.size() - 1 - i] != std::byte{0x5a}) {
        return false;
      }
    }
    return true;
  }
  std::vector<std::byte> memory;
};

inline bool IsPointer(const Arg& arg) {
  switch (arg.kind) {
    case ArgKind::kNone:
    case ArgKind::kInt:
    case ArgKind::kInt32:
    case ArgKind::kFd:
    case ArgKind::kDirFd:
    case ArgKind::kFlags:
    case ArgKind::kLength:
      return false;
    default:
      return true;
  }
}

// Like CheckPointers(), for a pointer inside a struct in the window.
inline void CheckPointerIn(const VariablePart& more,
                           std::span<const std::byte> at) {
  std::uint64_t pointer = 0;
  std::memcpy(&pointer, at.data() + more.pointer_at, sizeof(pointer));
  if (pointer != 0 && !IsBadPointer(pointer)) {
    REQUIRE(pointer >= kWindow);
    REQUIRE(pointer <= kWindow + kWindowSize);
    std::uint64_t room = kWindow + kWindowSize - pointer;
    REQUIRE(CountIn(more, at) <= room / more.unit);
  }
}

template <typename T>
T ValueAt(Home& home, std::uint64_t address) {
  REQUIRE(address >= kWindow);
  REQUIRE(address + sizeof(T) <= kWindow + kWindowSize);
  T value;
  std::memcpy(&value, home.Window().subspan(address - kWindow).data(),
              sizeof value);
  return value;
}

inline void CheckRange(std::uint64_t address, std::uint64_t length) {
  if (address != 0 && !IsBadPointer(address)) {
    REQUIRE(address >= kWindow);
    REQUIRE(address <= kWindow + kWindowSize);
    REQUIRE(length <= kWindow + kWindowSize - address);
  }
}

// Checks the message headers that home's kernel will trust.
inline void CheckMessages(const LaidOutCall& call, const Arg& arg, Home& home) {
  std::uint64_t count = IsArray(arg) ? call.args[arg.ref] : 1;
  std::size_t size =
      IsArray(arg) ? sizeof(KernelMessages) : sizeof(KernelMessage);
  for (std::uint64_t i = 0; i < count; ++i) {
    auto message = ValueAt<KernelMessage>(home, call.args[1] + i * size);
    int named = std::clamp<int>(message.name_length, 0, kMaxAddress);
    CheckRange(message.name, static_cast<std::uint64_t>(named));
    CheckRange(message.control, message.control_length);
    if (message.vectors == kUnmapped) {
      continue;
    }
    for (std::uint64_t v = 0; v < message.vector_count; ++v) {
      auto vector =
          ValueAt<std::array<std::uint64_t, 2>>(home, message.vectors + v * 16);
      CheckRange(vector[0], vector[1]);
    }
  }
}

// Checks that every pointer of an accepted call is NULL, poison, or in the
// window with room for its length.
inline void CheckPointers(const LaidOutCall& call, Home& home) {
  std::span<const std::byte> window = home.Window();
  INFO(call.row->name);
  for (std::size_t i = 0; i < 6; ++i) {
    Arg arg = ResolveArg(*call.row, i, call.args);
    if (!IsPointer(arg)) {
      continue;
    }
    std::uint64_t value = call.args[i];
    if (value == 0 || IsBadPointer(value)) {
      continue;
    }
    REQUIRE(value >= kWindow);
    REQUIRE(value <= kWindow + kWindowSize);
    std::uint64_t room = kWindow + kWindowSize - value;
    switch (arg.kind) {
      case ArgKind::kData:
        REQUIRE(call.args[arg.ref] <= room);
        break;
      case ArgKind::kVector:
        REQUIRE(call.args[arg.ref] == 1);
        break;
      case ArgKind::kStruct:
        REQUIRE(arg.size <= room);
        break;
      case ArgKind::kArray:
      case ArgKind::kBits:
        REQUIRE(ExtentOf(arg, call.args).bytes <= room);
        break;
      case ArgKind::kSized:
        REQUIRE(kMaxSized <= room);
        break;
      case ArgKind::kHandle:
        REQUIRE(kMaxHandle <= room);
        break;
      case ArgKind::kTailed:
        REQUIRE(arg.size <= room);
        REQUIRE(CountIn(*arg.more, window.subspan(value - kWindow)) <=
                (room - arg.size) / arg.more->unit);
        break;
      case ArgKind::kPointing:
        REQUIRE((arg.ref == 0 ? arg.size : call.args[arg.ref]) <= room);
        CheckPointerIn(*arg.more, window.subspan(value - kWindow));
        break;
      case ArgKind::kMessages:
        CheckMessages(call, arg, home);
        break;
      default:
        break;
    }
  }
}

}  // namespace ssi::supervisor

#endif  // SSI_TEST_UNIT_SUPERVISOR_HOSTILE_HOME_H_
