#include "tasks/submitted/ledger.h"

#include <algorithm>

namespace ssi::queue {

Ledger NewLedger(Span::State state, std::uint32_t slurm_id, double time) {
  Ledger ledger;
  AddSpans(ledger, {0}, state, time);
  ledger.mutable_spans(0)->set_count(JobArray::kMaxSize);
  ledger.mutable_spans(0)->set_slurm_id(slurm_id);
  return ledger;
}

void AddSpans(Ledger& ledger, const Positions& positions, Span::State state,
              double time) {
  Span* span = nullptr;
  for (const std::uint32_t position : positions) {
    if (span == nullptr || position != span->first() + span->count()) {
      span = ledger.add_spans();
      span->set_first(position);
      span->set_state(state);
      span->set_time(time);
    }
    span->set_count(span->count() + 1);
  }
}

int GenerationOf(const Ledger& ledger, std::uint32_t position) {
  int generation = ledger.spans_size() - 1;
  while (generation > 0 && position - ledger.spans(generation).first() >=
                               ledger.spans(generation).count()) {
    --generation;
  }
  return generation;
}

std::vector<int> GenerationsOf(const Ledger& ledger, std::size_t count) {
  std::vector<int> generations(count);
  for (int generation = 1; generation < ledger.spans_size(); ++generation) {
    const Span& span = ledger.spans(generation);
    const std::size_t end =
        std::min(count, std::size_t{span.first()} + span.count());
    for (std::size_t position = span.first(); position < end; ++position) {
      generations[position] = generation;
    }
  }
  return generations;
}

JobName NameOf(const Job& job, const JobArray& array, std::size_t position) {
  return {job.id(), job.array().empty()
                        ? std::nullopt
                        : std::optional(array.indexes[position])};
}

JobName SlurmNameOf(const Ledger& ledger, int generation, const JobName& name,
                    std::uint32_t position) {
  const Span& span = ledger.spans(generation);
  if (generation == 0) {
    return name;
  }
  return {span.slurm_id(), span.count() == 1
                               ? std::nullopt
                               : std::optional(position - span.first())};
}

}  // namespace ssi::queue
