#include "model.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>

#include "../guest.h"

namespace consistency {
namespace {

std::uint64_t random_state = 0;

std::uint64_t Stamp(int event, long word) {
  return Writes(model.events[event].what)
             ? static_cast<std::uint64_t>(event) << 32 | word
             : 0;
}

std::string Origin(std::uint64_t stamp) {
  const std::uint64_t event = stamp >> 32;
  return event == 0 || event >= model.events.size()
             ? std::to_string(stamp)
             : "word " + std::to_string(stamp & 0xffffffff) + " of step " +
                   std::to_string(model.events[event].step);
}

}  // namespace

void Reseed(int step, int operation) {
  random_state = guest::Mix(model.seed) ^
                 (static_cast<std::uint64_t>(step) << 8 | operation);
}

int Random(long below) {
  random_state = guest::Mix(random_state);
  return static_cast<int>(random_state % below);
}

Feature Draw(Feature first, Feature last) {
  for (;;) {
    const auto feature = static_cast<Feature>(first + Random(last - first + 1));
    if (Random(kMaxWeight) < kFeatures[feature].weight &&
        model.enabled[feature]) {
      return feature;
    }
  }
}

File* NewFile() {
  const long size = OneIn(2) || model.enabled[kAllLarge] ? kLarge : kSmall;
  return &model.files.emplace_back(
      File{static_cast<int>(model.files.size()), size, size});
}

Description* Describe(File* file, int flags) {
  return &model.descriptions.emplace_back(Description{file, flags});
}

long SomePlace(const File* file) {
  if (file == model.focus.file && !OneIn(3)) {
    return model.focus.from;
  }
  const auto places = std::to_array<long>(
      {0, 0, 0, 504, file->base / 2, file->base - 8, file->size - 8});
  const long place = places[Random(places.size())];
  return place + Random(8);
}

int Record(Feature what, File* file, long from, long to) {
  model.now.file = file;
  model.events.push_back({model.now.step, model.now.process, what, file, from,
                          to, file->newest_event});
  return file->newest_event = static_cast<int>(model.events.size()) - 1;
}

void PrepareWrite(Feature what, File* file, long from, long count) {
  const int event = Record(what, file, from, from + count);
  for (long i = 0; model.acting && i < count; ++i) {
    model.buffer[i] = Stamp(event, from + i);
  }
  file->size = std::max(file->size, from + count);
  model.focus = model.events[event];
}

void Compare(File* file, long from, long count) {
  if (!model.acting) {
    return;
  }
  model.now.file = file;
  std::vector<int> last_change(count);
  for (int at = file->newest_event; at != 0; at = model.events[at].previous) {
    const Event& event = model.events[at];
    const long end = Changes(event.what) ? std::min(count, event.to - from) : 0;
    for (long i = std::max(0L, event.from - from); i < end; ++i) {
      last_change[i] = std::max(last_change[i], at);
    }
  }
  for (long i = 0; i < count; ++i) {
    const std::uint64_t expected = Stamp(last_change[i], from + i);
    if (model.buffer[i] != expected) {
      Fail("word " + std::to_string(from + i) + " is " +
           Origin(model.buffer[i]) + ", not " + Origin(expected));
    }
  }
}

void Fail(const std::string& difference) {
  const Event& now = model.now;
  printf("FAIL seed %lu step %d: p%d %s after %s: %s\n", model.seed, now.step,
         now.process, kFeatures[now.what].name, kFeatures[model.channel].name,
         difference.c_str());
  int left = 30;
  for (int at = now.file != nullptr ? now.file->newest_event : 0;
       at != 0 && left > 0; at = model.events[at].previous) {
    const Event& event = model.events[at];
    printf("  step %d: p%d %s, file %d of %ld words, %ld-%ld\n", event.step,
           event.process, kFeatures[event.what].name, event.file->id,
           event.file->base, event.from, event.to);
    --left;
  }
  for (const pid_t pid : model.pids) {
    if (pid != 0 && pid != getpid()) {
      kill(pid, SIGKILL);
    }
  }
  _exit(1);
}

long Succeeded(const char* call, long result) {
  if (result < 0) {
    Fail(std::string(call) + ": " + strerror(errno));
  }
  return result;
}

void Equal(const char* call, long result, long expected) {
  if (result != expected) {
    Fail(std::string(call) + " gives " + std::to_string(result) + ", not " +
         std::to_string(expected) +
         (result < 0 ? std::string(": ") + strerror(errno) : ""));
  }
}

}  // namespace consistency
