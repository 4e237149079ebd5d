#include "slurm/workers/demand.h"

#include <algorithm>

namespace ssi::workers {

namespace {

unsigned CpusOfSlot(const Capacity& capacity, const Need& need) {
  return std::max(1U, need.kind == Need::Kind::kProcess
                          ? std::min(need.cpus, capacity.cpus)
                          : need.cpus);
}

}  // namespace

std::uint64_t SlotsIn(const Capacity& capacity, const Need& need) {
  if (need.refused.contains(capacity.node) ||
      (need.kind != Need::Kind::kProcess && !capacity.takes_tasks)) {
    return 0;
  }
  return std::min<std::uint64_t>(
      {need.count, capacity.cpus / CpusOfSlot(capacity, need),
       need.memory == 0 ? need.count : capacity.memory / need.memory,
       need.gpus == 0 ? need.count : capacity.gpus / need.gpus});
}

bool Place(Need& need, Capacity& capacity) {
  const std::uint64_t slots = SlotsIn(capacity, need);
  need.count -= slots;
  capacity.cpus -= static_cast<unsigned>(slots) * CpusOfSlot(capacity, need);
  capacity.memory -= slots * need.memory;
  capacity.gpus -= static_cast<unsigned>(slots) * need.gpus;
  return slots > 0;
}

bool PlaceAll(Needs& needs, Capacity capacity) {
  bool any = false;
  for (Need& need : needs) {
    any = Place(need, capacity) || any;
  }
  return any;
}

std::uint64_t TotalCpus(const Needs& needs) {
  std::uint64_t cpus = 0;
  for (const Need& need : needs) {
    cpus += need.count * need.cpus;
  }
  return cpus;
}

}  // namespace ssi::workers
