// Which Slurm job each element of a job has. Pure.
#ifndef SSI_TASKS_SUBMITTED_LEDGER_H_
#define SSI_TASKS_SUBMITTED_LEDGER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "tasks/submitted/elements.h"
#include "tasks/submitted/queue.pb.h"

namespace ssi::queue {

using Span = Ledger::Span;
using Positions = std::vector<std::uint32_t>;  // ascending

Ledger NewLedger(Span::State state, std::uint32_t slurm_id, double time);
// Adds a span for each run of consecutive positions.
void AddSpans(Ledger& ledger, const Positions& positions, Span::State state,
              double time);

int GenerationOf(const Ledger& ledger, std::uint32_t position);
// The same for the first `count` positions, in linear time.
std::vector<int> GenerationsOf(const Ledger& ledger, std::size_t count);

JobName NameOf(const Job& job, const JobArray& array, std::size_t position);
// A later generation is an array of its own, whose indexes begin at 0, or a
// plain job if it has one element.
JobName SlurmNameOf(const Ledger& ledger, int generation, const JobName& name,
                    std::uint32_t position);

}  // namespace ssi::queue

#endif  // SSI_TASKS_SUBMITTED_LEDGER_H_
