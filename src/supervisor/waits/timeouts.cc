#include "supervisor/waits/timeouts.h"

#include <linux/futex.h>
#include <sys/syscall.h>
#include <time.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <limits>

#include "process/descriptors/socket_state.h"
#include "supervisor/process_memory.h"

namespace ssi::waits {

namespace {

using std::chrono::ceil;
using std::chrono::microseconds;
using std::chrono::milliseconds;
using std::chrono::seconds;

using supervisor::BufferEntry;
using supervisor::CallRequest;
using supervisor::LaidOutCall;

// struct timeval and struct timespec: two longs.
struct Pair {
  std::int64_t seconds = 0;
  std::int64_t fraction = 0;
};

std::optional<Nanos> Decode(const Pair& pair, Timeout::Unit unit) {
  constexpr std::int64_t kMaxWholeSeconds =
      std::numeric_limits<std::int64_t>::max() / 1'000'000'000;
  if (pair.seconds < 0 || pair.fraction < 0) {
    return std::nullopt;
  }
  std::int64_t per_second =
      unit == Timeout::kTimeval ? 1'000'000 : 1'000'000'000;
  // Only select accepts a fraction of more than one second.
  if (unit == Timeout::kTimespec && pair.fraction >= per_second) {
    return std::nullopt;
  }
  std::int64_t whole = pair.fraction / per_second;
  if (pair.seconds >= kMaxWholeSeconds - whole) {
    return Nanos::max();
  }
  Nanos rest(pair.fraction % per_second * (1'000'000'000 / per_second));
  return Nanos(seconds(pair.seconds + whole)) + rest;
}

Pair Encode(Nanos left, Timeout::Unit unit) {
  if (unit == Timeout::kTimeval) {
    auto micros = ceil<microseconds>(left).count();
    return {micros / 1'000'000, micros % 1'000'000};
  }
  return {left.count() / 1'000'000'000, left.count() % 1'000'000'000};
}

std::optional<Nanos> DecodeMillis(std::uint64_t arg) {
  auto millis = static_cast<std::int32_t>(arg);
  if (millis < 0) {
    return std::nullopt;
  }
  return Nanos(milliseconds(millis));
}

std::uint64_t EncodeMillis(Nanos left) {
  auto millis = ceil<milliseconds>(left).count();
  return static_cast<std::uint64_t>(
      std::min<std::int64_t>(millis, std::numeric_limits<std::int32_t>::max()));
}

// Returns the index of the timeout's buffer, or the buffer count if it is
// absent.
std::size_t IndexOf(std::span<const BufferEntry> buffers, const Timeout& call) {
  std::size_t i = 0;
  while (i < buffers.size() && buffers[i].arg != call.arg) {
    ++i;
  }
  return i;
}
std::span<std::byte> LimitOf(CallRequest& request, const Timeout& call) {
  std::size_t i = IndexOf(request.head.Buffers(), call);
  if (i == request.head.buffer_count) {
    return {};
  }
  return request.data.bytes().subspan(request.offset[i], sizeof(Pair));
}
template <typename Byte>
std::span<Byte> LimitOf(const LaidOutCall& laid_out, const Timeout& call,
                        std::span<Byte> window) {
  std::span buffers(laid_out.buffers);
  std::size_t i = IndexOf(buffers.first(laid_out.buffer_count), call);
  if (i == laid_out.buffer_count) {
    return {};
  }
  return window.subspan(laid_out.offsets[i], sizeof(Pair));
}

std::optional<Nanos> Read(int nr, const CallArgs& args,
                          std::span<const std::byte> limit) {
  const Timeout& call = *TimeoutOf(nr);
  if (nr == SYS_clock_nanosleep && (args[1] & TIMER_ABSTIME) != 0) {
    return std::nullopt;  // an absolute time is the same on restart
  }
  if (call.unit == Timeout::kMillis) {
    return DecodeMillis(args.at(call.arg));
  }
  if (limit.empty()) {
    return std::nullopt;
  }
  Pair pair;
  std::memcpy(&pair, limit.data(), sizeof(pair));
  return Decode(pair, call.unit);
}

bool Replace(const Timeout& call, CallArgs& args, std::span<std::byte> limit,
             Nanos left) {
  left = std::max(left, Nanos::zero());
  if (call.unit == Timeout::kMillis) {
    if (!DecodeMillis(args.at(call.arg))) {
      return false;
    }
    args.at(call.arg) = EncodeMillis(left);
    return true;
  }
  if (limit.empty()) {
    return false;
  }
  Pair pair = Encode(left, call.unit);
  std::memcpy(limit.data(), &pair, sizeof(pair));
  return true;
}

}  // namespace

const Timeout* TimeoutOf(int nr) {
  const auto* row = supervisor::FindCall(nr);
  return row == nullptr || row->timeout.unit == Timeout::kNone ? nullptr
                                                               : &row->timeout;
}

bool IsFutexWait(const CallArgs& args) {
  return (static_cast<int>(args[1]) & FUTEX_CMD_MASK) == FUTEX_WAIT;
}

std::optional<Nanos> TimeLeft(const CallRequest& request) {
  const Timeout* call = TimeoutOf(request.row->nr);
  if (call == nullptr) {
    return std::nullopt;
  }
  std::size_t i = IndexOf(request.head.Buffers(), *call);
  std::span<const std::byte> limit;
  if (i < request.head.buffer_count) {
    limit = request.data.bytes().subspan(request.offset[i], sizeof(Pair));
  }
  return Read(request.row->nr, request.head.args, limit);
}

std::optional<Nanos> TimeLeft(const LaidOutCall& call,
                              std::span<const std::byte> window) {
  const Timeout* timed = TimeoutOf(call.nr);
  return timed == nullptr
             ? std::nullopt
             : Read(call.nr, call.args, LimitOf(call, *timed, window));
}

std::optional<Nanos> TimeLeft(int nr, const CallArgs& args,
                              supervisor::GuestMemory& memory) {
  const Timeout* call = TimeoutOf(nr);
  if (call == nullptr) {
    return std::nullopt;
  }
  if (call->unit == Timeout::kMillis) {
    return DecodeMillis(args.at(call->arg));
  }
  std::array<std::byte, sizeof(Pair)> bytes{};
  RemoteAddr from{args.at(call->arg)};
  if (Raw(from) == 0 || memory.Read(from, bytes) != bytes.size()) {
    return std::nullopt;
  }
  return Read(nr, args, bytes);
}

std::optional<Nanos> TimeLeft(int nr, const CallArgs& args, HostPid thread) {
  ProcessMemory memory(thread);
  return TimeLeft(nr, args, memory);
}

std::optional<Nanos> UnpreservedTimeout(HostPid process, HostPid thread, int nr,
                                        const CallArgs& args) {
  const auto* row = supervisor::FindCall(nr);
  if (nr == SYS_futex
          ? !IsFutexWait(args)
          : row == nullptr || !row->Has(supervisor::kEintrAtFreeze)) {
    return std::nullopt;
  }
  return TimeoutOf(nr) != nullptr
             ? TimeLeft(nr, args, thread)
             : SocketTimeout(process, static_cast<std::uint64_t>(nr),
                             static_cast<int>(args[0]));
}

bool SetTimeLeft(CallRequest& request, Nanos left) {
  const Timeout* call = TimeoutOf(request.row->nr);
  return call != nullptr &&
         Replace(*call, request.head.args, LimitOf(request, *call), left);
}

bool SetTimeLeft(LaidOutCall& call, std::span<std::byte> window, Nanos left) {
  const Timeout* timed = TimeoutOf(call.nr);
  return timed != nullptr &&
         Replace(*timed, call.args, LimitOf(call, *timed, window), left);
}

CallArgs WithTimeLeft(int nr, CallArgs args, Nanos left,
                      RemoteAddr as_timespec) {
  const Timeout& call = *TimeoutOf(nr);
  args.at(call.arg) =
      call.unit == Timeout::kMillis ? EncodeMillis(left) : Raw(as_timespec);
  if (nr == SYS_clock_nanosleep) {
    args[1] = 0;  // not TIMER_ABSTIME
  }
  return args;
}

}  // namespace ssi::waits
