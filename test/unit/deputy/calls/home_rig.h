// Connects a real CallServer and HomeSignals to a fake stand-in, and records
// their output. Used by the tests in unit/home_calls.
#ifndef SSI_TEST_UNIT_DEPUTY_CALLS_HOME_RIG_H_
#define SSI_TEST_UNIT_DEPUTY_CALLS_HOME_RIG_H_

#include <cstring>
#include <utility>
#include <vector>

#include <catch2/catch.hpp>

#include "deputy/calls/call_server.h"
#include "deputy/calls/home_signals.h"
#include "support/fake_clock.h"
#include "unit/deputy/calls/fake_stand_in.h"
#include "unit/supervisor/fake_memory.h"

namespace ssi::test {

// An address for buffers of the program.
inline constexpr std::uint64_t kProgramBuffer = 0x10000;

// Encodes a call as the remote node would send it.
inline std::vector<std::byte> RequestFor(int nr, const CallArgs& args,
                                         supervisor::GuestMemory& memory) {
  supervisor::CallRequest request;
  supervisor::MarshalIn(*supervisor::FindCall(nr), args, memory, request);
  supervisor::ByteBuffer wire;
  supervisor::Encode(request, wire);
  return {wire.bytes().begin(), wire.bytes().end()};
}
inline std::vector<std::byte> RequestFor(int nr, const CallArgs& args) {
  supervisor::FakeMemory none;
  return RequestFor(nr, args, none);
}

// A message sent by home: a reply or a signal offer.
struct SentMessage {
  std::uint64_t id = 0;  // of the call; 0: an offer
  std::int64_t result = 0;
  std::vector<std::byte> data;
  std::vector<std::byte> frame;  // all of the reply
  wire::SignalOffer offer;
};

struct Home {
  void Change(std::uint64_t id, const ssi::Change& change, bool answer) {
    REQUIRE(calls.OnChange(id, answer, std::as_bytes(std::span(&change, 1))));
  }
  void TellMask(std::uint64_t id, std::uint64_t mask, bool answer) {
    ssi::Change change;
    change.kind = Change::Kind::kMask;
    change.mask = mask;
    Change(id, change, answer);
  }
  // Processes events until none is left.
  void Run() {
    for (bool on = true; on;) {
      on = thread.TakeEnd();
      while (auto stop = thread.TakeStop()) {
        home_signals.OnStop(*stop);
        on = true;
      }
    }
  }
  // Executes the current call with `result`.
  void Make(std::int64_t result) {
    thread.Begin();
    thread.Return(result);
    Run();
  }
  void Handle(int signal, std::uint64_t mask = 0) {
    constexpr std::uint64_t kHandler = 0x1000;
    REQUIRE(state.SetAction(signal, {kHandler, 0, 0, mask}));
  }
  void Answer(const wire::SignalOffer& offer, bool accepted,
              std::uint64_t mask = 0) {
    wire::SignalAnswer answer;
    answer.set_offer(offer.offer());
    answer.set_accepted(accepted);
    answer.set_mask(mask);
    home_signals.OnAnswer(answer);
    Run();
  }
  SentMessage Next() {
    REQUIRE_FALSE(said.empty());
    SentMessage first = said.front();
    said.erase(said.begin());
    return first;
  }

  FakeClock clock;
  FakeStandIn thread;
  SignalState state;
  ThreadSignals signals{state, 0};
  OwnFileCalls own_files;
  ChildUsage children;
  GroupStop group_stop;
  SignalOrigins origins;
  std::vector<SentMessage> said;
  std::vector<int> stopped;
  int continued = 0;
  int masks_set = 0;
  std::vector<std::pair<int, bool>> to_threads;
  std::vector<int> made;  // descriptors
  CallServer calls{
      {thread.tid(), thread.tid(), clock, thread, signals, own_files, children,
       FakeStandIn::kAgentCode},
      {.reply =
           [this](std::uint64_t id, const supervisor::CallReply& reply) {
             SentMessage& one = said.emplace_back();
             one.id = id;
             one.result = reply.head.result;
             supervisor::ByteBuffer frame;
             supervisor::Encode(reply, frame);
             one.frame.assign(frame.bytes().begin(), frame.bytes().end());
             for (std::size_t i = 0; i < reply.head.buffer_count; ++i) {
               one.data.insert(one.data.end(), reply.parts[i].begin(),
                               reply.parts[i].end());
             }
           },
       .mask_set =
           [this] {
             ++masks_set;
             home_signals.TryToHold();
           },
       .for_thread =
           [this](const SignalToThread& signal, bool queued) {
             to_threads.emplace_back(signal.info.si_signo, queued);
           },
       .made_descriptor =
           [this](int, int descriptor) { made.push_back(descriptor); },
       .cpu_timers = []() -> CpuTimerWatch* {
         return nullptr;
       }}};
  HomeSignals home_signals{
      {thread.tid(), thread, FakeStandIn::kAgentCode, thread, calls, signals,
       group_stop, origins},
      {.offer =
           [this](const wire::SignalOffer& offer) {
             said.emplace_back().offer = offer;
           },
       .stopped = [this](int signal) { stopped.push_back(signal); },
       .continued = [this] { ++continued; },
       .taken =
           [this] {
             home_signals.TryToHold();
           }}};
};

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_DEPUTY_CALLS_HOME_RIG_H_
