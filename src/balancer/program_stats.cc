#include "balancer/program_stats.h"

#include <algorithm>
#include <vector>

namespace ssi::balancer {

ProgramStats::Program& ProgramStats::At(const std::string& program) {
  auto [found, is_new] = programs_.try_emplace(program);
  found->second.last = ++added_;
  if (is_new && programs_.size() > kPrograms) {
    programs_.erase(std::ranges::min_element(
        programs_, {}, [](const auto& entry) { return entry.second.last; }));
  }
  return found->second;
}

void ProgramStats::Add(const std::string& program, const Run& run) {
  Program& known = At(program);
  known.runs.push_back(run);
  if (known.runs.size() > kRuns) {
    known.runs.pop_front();
  }
  known.pause -= known.pause > 0 ? 1 : 0;
}

void ProgramStats::AddAttempt(const std::string& program, bool left) {
  constexpr unsigned kMaxRefusals = 6;  // doublings
  Program& known = At(program);
  known.refusals = left ? 0 : std::min(known.refusals + 1, kMaxRefusals);
  known.pause = left ? 0 : 1U << known.refusals;
}

Expectation ProgramStats::Expect(const std::string& program, Nanos used) const {
  std::vector<Nanos> as_far;
  auto found = programs_.find(program);
  if (found != programs_.end()) {
    for (const Run& run : found->second.runs) {
      if (run.used >= used) {
        as_far.push_back(run.used);
      }
    }
  }
  if (as_far.size() < kMinRuns) {
    return {used, 0};
  }
  auto middle = as_far.begin() + std::ssize(as_far) / 2;
  std::ranges::nth_element(as_far, middle);
  return {*middle - used, static_cast<unsigned>(as_far.size())};
}

std::optional<StartUp> ProgramStats::StartUpOf(
    const std::string& program) const {
  const auto found = programs_.find(program);
  auto start_up =
      found == programs_.end() ? std::nullopt : found->second.start_up;
  if (start_up) {
    start_up->calls = std::max(start_up->calls, found->second.start_up_calls);
  }
  return start_up;
}

void ProgramStats::AddStartUpCalls(const std::string& program,
                                   std::uint64_t calls) {
  Program& known = At(program);
  known.start_up_calls = std::max(known.start_up_calls, calls);
}

void ProgramStats::AddMemory(const std::string& program, std::uint64_t bytes) {
  Program& known = At(program);
  known.memory = std::max(known.memory, bytes);
}

std::uint64_t ProgramStats::MemoryOf(const std::string& program) const {
  const auto found = programs_.find(program);
  return found == programs_.end() ? 0 : found->second.memory;
}

double ProgramStats::HomeCalls(const std::string& program) const {
  auto found = programs_.find(program);
  if (found == programs_.end()) {
    return 0;
  }
  Nanos away{};
  double calls = 0;
  for (const Run& run : found->second.runs) {
    away += run.away;
    calls += static_cast<double>(run.calls);
  }
  return away > Nanos(0) ? calls / InSeconds(away) : 0;
}

bool ProgramStats::MayLeave(const std::string& program) const {
  auto found = programs_.find(program);
  return found == programs_.end() || found->second.pause == 0;
}

}  // namespace ssi::balancer
