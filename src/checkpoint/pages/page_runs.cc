#include "checkpoint/pages/page_runs.h"

#include <algorithm>

namespace ssi::checkpoint {

void AppendPageRun(const PageRun& run, PageRuns& runs) {
  if (!runs.empty() && runs.back().end() == run.at &&
      runs.back().first + runs.back().count == run.first) {
    runs.back().count += run.count;
  } else {
    runs.push_back(run);
  }
}

PageRuns ClipPageRuns(const PageRuns& runs, std::uint64_t begin,
                      std::uint64_t end) {
  PageRuns parts;
  for (auto run = std::ranges::upper_bound(runs, begin, {}, &PageRun::end);
       run != runs.end() && run->at < end && begin < end; ++run) {
    const std::uint64_t at = std::max(run->at, begin);
    parts.push_back(
        {at, static_cast<std::uint32_t>(run->first + (at - run->at)),
         static_cast<std::uint32_t>(std::min(run->end(), end) - at)});
  }
  return parts;
}

std::uint64_t CountEqualPages(const PageRuns& one, const PageRuns& other) {
  std::uint64_t count = 0;
  for (const PageRun& run : one) {
    for (const PageRun& part : ClipPageRuns(other, run.at, run.end())) {
      count += part.first == run.first + (part.at - run.at) ? part.count : 0;
    }
  }
  return count;
}

void EncodePageRuns(const PageRuns& runs, PageMap::File& file) {
  PageRun previous;
  for (const PageRun& run : runs) {
    file.add_gaps(run.at - previous.end());
    file.add_jumps(std::int64_t{run.first} - previous.first - previous.count);
    file.add_counts(run.count);
    previous = run;
  }
}

std::optional<PageRuns> DecodePageRuns(const PageMap::File& file,
                                       std::uint64_t length,
                                       std::uint64_t stored) {
  const int size = file.counts_size();
  if (file.gaps_size() != size || file.jumps_size() != size) {
    return std::nullopt;
  }
  PageRuns runs;
  PageRun previous;
  for (int i = 0; i < size; ++i) {
    const PageRun run{previous.end() + std::min(file.gaps(i), length),
                      previous.first + previous.count +
                          static_cast<std::uint32_t>(file.jumps(i)),
                      file.counts(i)};
    if (run.count == 0 || run.end() > length ||
        std::uint64_t{run.first} + run.count > stored) {
      return std::nullopt;
    }
    previous = runs.emplace_back(run);
  }
  return runs;
}

}  // namespace ssi::checkpoint
