#include "node/hosting/job_hosts.h"

#include <algorithm>
#include <vector>

#include "node/hosting/sessions.h"

namespace ssi {

Result<wire::SessionOpened> JobHosts::Open(const wire::OpenSession& request) {
  wire::GuestSetup setup;
  setup.set_node(options_.name);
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

void JobHosts::AskToLeave(const std::string& reason,
                          const std::vector<std::string>& exempt_homes) {
  wire::GuestMessage message;
  message.mutable_leave()->set_reason(reason);
  for (const auto& [id, job] : jobs_) {
    if (std::ranges::find(exempt_homes, job.home()) == exempt_homes.end()) {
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
    process.set_state("away");
    process.set_guest(true);
  }
}

}  // namespace ssi
