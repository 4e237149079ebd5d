#include "node/hosting/node_work.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "proto/states.h"

namespace ssi {

void NodeWork::EvictGuests(const wire::GuestsLeave& leave,
                           const HomeFilter& from) {
  guests_.AskToLeave(leave, from);
  jobs_.AskToLeave(leave, from);
}

void NodeWork::EvictTasks(const wire::GuestsLeave& leave,
                          const HomeFilter& from) {
  hosting_.SetLimits();  // or a saved task would resume here
  tasks_.AskToLeave(leave, from);
}

void NodeWork::TellHosts(const wire::GuestMessage& message) {
  guests_.SendToAll(message);
  jobs_.hosts().SendToAll(message);
  tasks_.SendToAll(message);
  hosting_.SetLimits();
}

void NodeWork::Checkpoint(const HomeFilter& tasks_from) {
  wire::ProcessesResponse hosted;
  tasks_.List(hosted);
  for (const wire::ProcessStatus& task : hosted.processes()) {
    if (tasks_from(task.home())) {
      CheckpointOne(task.home(), task.pid());
    }
  }
  // One by one, so that a job that does not answer holds up no other.
  wire::Request request;
  request.mutable_jobs();
  for (const std::string& name : own_jobs_.jobs()) {
    own_jobs_.AskJob(name, request, [this](Result<wire::Response> answer) {
      const auto response = std::move(answer).value_or(wire::Response());
      for (const wire::JobStatus& job : response.jobs().jobs()) {
        if (!job.checkpoints().folder().empty()) {
          CheckpointOne(job.home(), job.pid());
        }
      }
    });
  }
}

void NodeWork::CheckpointOne(const std::string& home, std::int32_t pid) {
  wire::Request request;
  request.set_at(home);
  request.mutable_checkpoint()->set_pid(pid);
  ask_(request, [home, pid](const wire::Response& response) {
    if (!response.error().empty()) {
      spdlog::warn("{}@{} was not saved: {}", pid, home, response.error());
    } else if (!response.more()) {
      spdlog::info("{}@{} is saved in {}/{}", pid, home,
                   response.checkpoint().folder(),
                   response.checkpoint().number());
    }
  });
}

std::uint64_t NodeWork::MeasureMemory() {
  const std::vector<pid_t> supervisors = own_jobs_.supervisors();
  if (supervisors.empty()) {
    memory_away_ = 0;
  } else if (!std::exchange(is_listing_, true)) {
    wire::Request request;
    request.mutable_processes();
    ask_(request, [this](const wire::Response& response) {
      is_listing_ = false;
      memory_away_ = 0;
      for (const auto& process : response.processes().processes()) {
        if (!process.guest() && GetState(process) == ProcessState::kAway) {
          memory_away_ += process.memory();
        }
      }
    });
  }
  return guests_.memory() + memory_away_ + MemoryOfTrees(jobs_.hosts().Pids()) +
         MemoryOfTrees(supervisors);
}

bool NodeWork::WasBusy() {
  return std::exchange(grants_seen_, tasks_.grants()) != tasks_.grants() ||
         tasks_.admission().Reserved().tasks > 0 || guests_.HasSessions() ||
         !jobs_.hosts().Pids().empty() || !own_jobs_.supervisors().empty();
}

}  // namespace ssi
