#include "checkpoint/criu/reservations.h"

#include <sys/mman.h>
#include <sys/sysinfo.h>

#include <algorithm>
#include <set>
#include <utility>

#include "checkpoint/criu/edit_image.h"
#include "checkpoint/criu/pagemap.h"
#include "checkpoint/criu/saved_tree.h"
#include "process/kernel.h"
#include "process/memory/memory_runs.h"

namespace ssi::checkpoint {

namespace {

using SavedArea = criu::AddressSpace::Area;
using AreaBounds = std::set<std::pair<std::uint64_t, std::uint64_t>>;

bool IsLargePrivateArea(const SavedArea& area) {
  return (area.status() & (criu::AddressSpace::PRIVATE_FILE |
                           criu::AddressSpace::PRIVATE_ANONYMOUS)) != 0 &&
         (area.flags() & MAP_GROWSDOWN) == 0 &&
         area.end() - area.start() >= kMinReservation;
}

// Moves the part of `rest` below `end` to `space`, and returns it.
SavedArea& MovePartBelow(std::uint64_t end, SavedArea& rest,
                         criu::AddressSpace& space) {
  SavedArea& part = *space.add_areas();
  part = rest;
  part.set_end(end);
  if ((rest.status() & criu::AddressSpace::PRIVATE_FILE) != 0) {
    rest.set_offset(rest.offset() + end - rest.start());
  }
  rest.set_start(end);
  return part;
}

// Adds `area` to `process` in parts.
void AddReservation(SavedArea area, SavedSpace& process, AreaBounds& taken) {
  const MemoryRun whole{area.start(), area.end() - area.start()};
  for (const MemoryRun& gap : SubtractRuns({whole}, process.contents)) {
    if (gap.size < kMinReservation) {
      continue;
    }
    std::uint64_t start = gap.address;
    const std::uint64_t end = gap.address + gap.size;
    while (!taken.emplace(start, end).second) {
      start += kPageSize;
    }
    if (area.start() < start) {
      MovePartBelow(start, area, process.space);
    }
    SavedArea& empty = MovePartBelow(end, area, process.space);
    empty.set_status(empty.status() | criu::AddressSpace::NEVER_WRITABLE);
  }
  if (area.start() < area.end()) {
    *process.space.add_areas() = std::move(area);
  }
}

}  // namespace

void PlanReservations(std::span<SavedSpace> processes, std::uint64_t memory) {
  AreaBounds taken;
  for (const SavedSpace& process : processes) {
    for (const SavedArea& area : process.space.areas()) {
      if (IsLargePrivateArea(area)) {
        taken.emplace(area.start(), area.end());
      }
    }
  }
  for (SavedSpace& process : processes) {
    const auto areas = std::move(*process.space.mutable_areas());
    process.space.clear_areas();
    for (const SavedArea& area : areas) {
      if (IsLargePrivateArea(area) && (area.protection() & PROT_WRITE) == 0) {
        AddReservation(area, process, taken);
      } else {
        *process.space.add_areas() = area;
      }
    }
    // The program got it in several calls, or on a larger machine.
    for (SavedArea& area : *process.space.mutable_areas()) {
      if (IsLargePrivateArea(area) && area.end() - area.start() > memory &&
          (area.status() & criu::AddressSpace::NEVER_WRITABLE) == 0) {
        area.set_flags(area.flags() | MAP_NORESERVE);
      }
    }
  }
}

Status AdaptReservations(const std::string& images) {
  SSI_ASSIGN(auto saved, ReadAddressSpaces(images));
  std::erase_if(saved, [](const AddressSpaceImage& one) {
    return std::ranges::none_of(one.space.areas(), IsLargePrivateArea);
  });
  std::vector<SavedSpace> processes;
  for (const AddressSpaceImage& one : saved) {
    SSI_ASSIGN(Pagemap map,
               ReadPagemap(PathOfImage(images, "pagemap", one.pid)));
    processes.push_back({one.space, std::move(map.runs)});
  }
  struct sysinfo machine {};
  ::sysinfo(&machine);
  PlanReservations(processes,
                   (machine.totalram + machine.totalswap) * machine.mem_unit);
  for (std::size_t i = 0; i < saved.size(); ++i) {
    SSI_TRY(EditImage<criu::AddressSpace>(
        PathOfImage(images, "mm", saved[i].pid),
        [&](criu::AddressSpace& space) { space = processes[i].space; }));
  }
  return {};
}

}  // namespace ssi::checkpoint
