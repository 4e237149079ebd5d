// Reference model of all files and processes for the consistency test
// (main.cc). The operations compare real results with it.
#ifndef SSI_TEST_GUESTS_CONSISTENCY_MODEL_H_
#define SSI_TEST_GUESTS_CONSISTENCY_MODEL_H_

#include <sys/types.h>

#include <array>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "feature_list.h"

namespace consistency {

// Every process replays every step on its own copy of the model, and makes
// system calls only in its own turns. The model therefore needs no
// communication that could hide a missing flush. Random must never depend on
// `acting`.

constexpr int kProcesses = 4;
constexpr int kSlots = 4;           // descriptors of a process
constexpr int kTemporary = kSlots;  // one more, for a single operation
constexpr int kMappings = 3;
constexpr int kNames = 8;
constexpr int kStaticFiles = 3;  // the first ones of Model::files
// Sizes and offsets count words of 8 bytes.
constexpr long kWord = 8;
constexpr long kSmall = 1024;
constexpr long kLarge = 160L * 1024;
constexpr long kSlack = 16L * 1024;  // by which a file can grow
// The first fds of the inherited pairs, one pair per process.
constexpr int kPipes = 100;
constexpr int kSockets = 120;
constexpr int kMailboxes = 140;

// Its contents are the list of the events that have changed it.
struct File {
  int id = 0;
  long base = 0;  // it is never shorter
  long size = 0;
  int newest_event = 0;
};

struct Event {
  int step = 0;
  int process = 0;
  Feature what = kPipe;
  File* file = nullptr;
  long from = 0;
  long to = 0;
  int previous = 0;  // of the same file
};

struct Description {
  File* file = nullptr;
  int flags = 0;
  long position = 0;
};

struct Mapping {
  File* file = nullptr;
  bool is_writable = false;
  volatile std::uint64_t* words = nullptr;
};

struct Process {
  std::array<Description*, kSlots + 1> open{};
  std::array<int, kSlots + 1> fd{};
  int recent_slot = 0;
  std::array<Mapping, kMappings> mappings{};
};

using Pids = std::array<pid_t, kProcesses>;

struct Model {
  std::uint64_t seed = 0;
  Features enabled;
  std::string root;  // the parent of the working directory
  Pids pids{};       // 0 for one outside of this pid namespace
  int me = -1;
  bool acting = false;  // this process holds the token
  bool is_native = true;

  Event now;
  Event focus;              // the last write, where most operations look
  Feature channel = kPipe;  // by which the token came
  std::array<Process, kProcesses> processes{};
  Process* holder = nullptr;

  std::array<File*, kNames> names{};
  long name_spread = 1;  // how many of them most operations use
  int symlink_target = -1;
  bool is_mounted = false;
  int mounted_in_step = 0;
  File* segment = nullptr;  // System V
  int segment_id = -1;
  std::array<std::deque<Description*>, kProcesses> in_flight;

  std::deque<File> files;
  std::deque<Description> descriptions;
  std::vector<Event> events{1};
  std::vector<std::uint64_t> buffer =
      std::vector<std::uint64_t>(kLarge + kSlack);
};
inline Model model;

// Each operation has its own random numbers.
void Reseed(int step, int operation);
int Random(long below);
inline bool OneIn(long count) {
  return Random(count) == 0;
}
// An enabled feature of that range, by weight.
Feature Draw(Feature first, Feature last);

File* NewFile();
Description* Describe(File* file, int flags);
// Returns one of a few offsets, so that operations overlap.
long SomePlace(const File* file);
int Record(Feature what, File* file, long from = 0, long to = 0);
// Records a write and puts its data into the buffer. Each word encodes its
// event and its offset.
void PrepareWrite(Feature what, File* file, long from, long count);
// Compares the buffer with that part of the file.
void Compare(File* file, long from, long count);

// Prints the difference and the file's history, and kills all processes.
[[noreturn]] void Fail(const std::string& difference);
long Succeeded(const char* call, long result);
void Equal(const char* call, long result, long expected);

#define SSI_MUST(call) consistency::Succeeded(#call, (call))
// Only the holder of the token makes these calls.
#define SSI_DO(call) (model.acting ? SSI_MUST(call) : -1)
#define SSI_EXPECT(call, expected) \
  (model.acting ? consistency::Equal(#call, (call), (expected)) : void())

}  // namespace consistency

#endif  // SSI_TEST_GUESTS_CONSISTENCY_MODEL_H_
