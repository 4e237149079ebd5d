#include "tasks/runs/notice.h"

#include <catch2/catch.hpp>

namespace ssi::tasks {

TEST_CASE("a notice reaches the first program on each branch") {
  const NoticePlan plan = PlanNotice({{1, 0, "job.sh", "bash", true},
                                      {2, 1, "torchrun", "python3", true},
                                      {3, 1, "tee", "tee", false},
                                      {4, 2, "python", "python3", true},
                                      {5, 2, "python", "python3", true},
                                      {6, 4, "loader", "python3", true},
                                      {7, 6, "sh", "dash", false}});
  CHECK(plan.stopped == std::vector{1});
  CHECK(plan.signalled == std::vector{4, 5});
}

TEST_CASE("a shell gets the notice if no program handles it") {
  const NoticePlan plan = PlanNotice({{1, 0, "bash", "bash", false},
                                      {2, 1, "job.sh", "bash", true},
                                      {3, 2, "model", "model", false}});
  CHECK(plan.stopped == std::vector{1});
  CHECK(plan.signalled == std::vector{2});
}

}  // namespace ssi::tasks
