// What a run does at the end of an allocation, by what scontrol shows.
#include "tasks/submitted/runner/end_plan.h"

#include <catch2/catch.hpp>

namespace ssi::queue {
namespace {

using enum EndPlan::Stop;
using enum EndPlan::Next;

// An earlier field overrides a later one.
constexpr const char* kUsualFields =
    " JobState=RUNNING Reason=None Requeue=1 Restarts=2 TimeLimit=01:00:00 "
    "EndTime=5000 PreemptTime=None";
constexpr const char* kGrace = "PreemptTime=4000 EndTime=4030";
constexpr const char* kCancelledByPreemption =
    "JobState=COMPLETING PreemptTime=4000 EndTime=4000";
constexpr const char* kAtLimit = "JobState=COMPLETING Reason=TimeLimit";
constexpr const char* kRequeued = "JobState=COMPLETING Restarts=3";

struct EndRow {
  const char* event;
  const char* fields;  // null: the controller is silent
  EndFacts facts;
  EndPlan plan;
};

const std::vector<EndRow> kEndRows = {
    {"nothing", "", {}, {kNo, kGoOn}},
    {"a signal to the script alone", "", {.got_sigterm = true}, {kNo, kGoOn}},
    {"a suspension", "JobState=SUSPENDED", {}, {kNo, kGoOn}},
    {"the limit nears", "", {.must_move = true}, {kSave, kRequeue}},
    {"a site forbids requeues",
     "Requeue=0",
     {.must_move = true},
     {kSave, kResubmit}},
    {"Slurm has requeued it", kRequeued, {}, {kSave, kLeave}},
    {"the script has",
     kRequeued,
     {.script_has_requeued = true},
     {kTerminate, kStartAfresh}},
    {"by an absolute path",
     kRequeued,
     {.script_may_requeue = true},
     {kTerminate, kStartAfresh}},
    {"such a script is preempted",
     "JobState=COMPLETING Restarts=3 PreemptTime=5000",
     {.script_may_requeue = true},
     {kSave, kLeave}},
    {"Slurm has refused the script's requeue",
     "",
     {.script_has_requeued = true},
     {kNo, kGoOn}},
    {"a grace time", kGrace, {}, {kSave, kRequeue}},
    {"one that ends in CANCEL",
     kGrace,
     {.grace_is_final = true},
     {kSave, kResubmit}},
    {"scancel in a grace time",
     "JobState=COMPLETING PreemptTime=4000 EndTime=4010",
     {.has_time_left = true},
     {kTerminate, kCancel}},
    {"preempted by CANCEL",
     kCancelledByPreemption,
     {.has_time_left = true},
     {kSecureAndSave, kRevive}},
    {"a script that may requeue itself is preempted by CANCEL",
     kCancelledByPreemption,
     {.has_time_left = true, .script_may_requeue = true},
     {kSecureAndSave, kRevive}},
    {"too late", kAtLimit, {.has_time_left = true}, {kSecureAndSave, kRevive}},
    {"it cannot be saved",
     kAtLimit,
     {.has_time_left = true, .is_hopeless = true},
     {kTerminate, kTimeOut}},
    {"its total is used up", kAtLimit, {}, {kTerminate, kTimeOut}},
    {"scancel",
     "JobState=COMPLETING",
     {.has_time_left = true},
     {kTerminate, kCancel}},
    {"scancel during the save",
     "JobState=COMPLETING",
     {.must_move = true, .has_time_left = true},
     {kTerminate, kCancel}},
    {"the save is late",
     "",
     {.must_move = true, .is_overdue = true},
     {kSecureAndSave, kRequeue}},
    {"where Slurm does not requeue",
     "Requeue=0",
     {.must_move = true, .is_overdue = true},
     {kSecureAndSave, kResubmit}},
    {"too late there",
     "Requeue=0 JobState=COMPLETING Reason=TimeLimit",
     {.has_time_left = true},
     {kSecureAndSave, kResubmit}},
    {"it is late since no save works",
     "",
     {.must_move = true, .is_overdue = true, .is_hopeless = true},
     {kSave, kRequeue}},
    {"its own save is late",
     "",
     {.kind = RunKind::kSavesItself, .must_move = true, .is_overdue = true},
     {kSave, kRequeue}},
    {"the total ends with the allocation",
     "",
     {.is_overdue = true},
     {kNo, kGoOn}},
    {"the controller has lost its start",
     "JobState=PENDING Reason=BeginTime",
     {.must_move = true, .has_time_left = true},
     {kSave, kLeave}},
    {"its dependents may have run",
     "JobState=TIMEOUT Reason=TimeLimit",
     {.has_time_left = true},
     {kSave, kLeave}},
    {"Slurm says that it is cancelled",
     "JobState=CANCELLED",
     {.has_time_left = true},
     {kTerminate, kCancel}},
    {"its node is set down",
     "JobState=COMPLETING Reason=NodeDown",
     {.has_time_left = true},
     {kTerminate, kFail}},
    {"a new state", "JobState=DOZING", {}, {kNo, kGoOn}},
    {"a new state and SIGTERM",
     "JobState=DOZING",
     {.got_sigterm = true},
     {kSave, kRequeue}},
    {"silence", nullptr, {}, {kNo, kGoOn}},
    {"silence and SIGTERM", nullptr, {.got_sigterm = true}, {kSave, kRequeue}},
    {"silence at the limit", nullptr, {.must_move = true}, {kSave, kRequeue}},
    {"its node only seemed dead",
     nullptr,
     {.is_superseded = true},
     {kSave, kLeave}},
    {"a plain job's grace time",
     kGrace,
     {.kind = RunKind::kPlain},
     {kNo, kGoOn}},
    {"its preemption",
     kCancelledByPreemption,
     {.kind = RunKind::kPlain, .has_time_left = true},
     {kTerminate, kPreempted}},
    {"its requeue", kRequeued, {.kind = RunKind::kPlain}, {kTerminate, kLeave}},
    {"one that saves itself is too late",
     kAtLimit,
     {.kind = RunKind::kSavesItself, .has_time_left = true},
     {kSecureAndSave, kRevive}},
};

TEST_CASE("the end of an allocation follows the table") {
  for (const EndRow& row : kEndRows) {
    EndFacts facts = row.facts;
    facts.restarts = 2;
    facts.job = slurm::JobView::Parse(
        row.fields == nullptr ? "" : std::string(row.fields) + kUsualFields);
    INFO(row.event);
    CHECK(facts.job.has_value() == (row.fields != nullptr));
    CHECK(PlanEnd(facts).stop == row.plan.stop);
    CHECK(PlanEnd(facts).next == row.plan.next);
  }
}

}  // namespace
}  // namespace ssi::queue
