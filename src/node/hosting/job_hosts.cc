#include "node/hosting/job_hosts.h"

#include "proto/states.h"

namespace ssi {

Result<wire::SessionOpened> JobHosts::Open(const wire::OpenSession& request) {
  wire::GuestSetup setup;
  setup.set_node(options_.name);
  setup.set_batch_job(options_.allocation.job);
  setup.set_job(request.job());
  setup.set_home(request.home());
  setup.set_grace_seconds(GraceFor(options_, request));
  SSI_ASSIGN(auto opened, hosts_.Open(setup, request.release()));
  jobs_.emplace(opened.session(), request);
  opened.set_job(request.job());
  return opened;
}

void JobHosts::EndJob(const std::string& job) {
  std::erase_if(jobs_, [this, &job](const auto& entry) {
    const bool meant = entry.second.job() == job;
    if (meant) {
      hosts_.End(entry.first);
    }
    return meant;
  });
}

void JobHosts::AskToLeave(const wire::GuestsLeave& leave,
                          const HomeFilter& from) {
  wire::GuestMessage message;
  *message.mutable_leave() = leave;
  for (const auto& [id, job] : jobs_) {
    if (from(job.home())) {
      hosts_.Send(id, message);
    }
  }
}

void JobHosts::List(wire::ProcessesResponse& list) const {
  for (const auto& [id, job] : jobs_) {
    if (job.home() == options_.name) {
      continue;
    }
    auto& process = *list.add_processes();
    process.set_pid(job.pid());
    process.set_command(job.command());
    process.set_job(job.job());
    process.set_home(job.home());
    process.set_where(options_.name);
    PutState(process, ProcessState::kAway);
    process.set_guest(true);
  }
}

}  // namespace ssi
