#include "slurm/jobs/slurm_client.h"

#include "base/strings.h"

namespace ssi::slurm {

SlurmClient::SlurmClient(std::string path, const std::string& cluster,
                         Nanos timeout)
    : path_(std::move(path)), context_{OwnEnvironment(), "/", timeout} {
  // The user's defaults could hide a job, or change what is done to it.
  std::erase_if(context_.environment, [](const std::string& variable) {
    return variable.starts_with("SQUEUE_") ||
           variable.starts_with("SCANCEL_") ||
           variable.starts_with("SCONTROL_") ||
           variable.starts_with("SLURM_CLUSTERS=");
  });
  OverrideVariables(context_.environment,
                    {"SLURM_TIME_FORMAT=%s", "SLURM_BITSTR_LEN=0"});
  if (!cluster.empty()) {
    SetVariable(context_.environment, "SLURM_CLUSTERS", cluster);
  }
}

workers::CommandOutput SlurmClient::Run(Words words) const {
  const std::string name =
      std::exchange(words[0], FindSlurmCommand(words[0], path_));
  // A job that requeues itself gets SIGTERM in all of its processes.
  workers::CommandContext context = context_;
  context.ignores_sigterm = name == "scontrol";
  return words[0].empty()
             ? workers::CommandOutput{.err = name + " is not in PATH"}
             : RunCommand(words, context);
}

Status SlurmClient::Order(Words words) const {
  const auto output = Run(std::move(words));
  return output.status == 0 ? Status() : output.Failure(ErrorCode::kDenied);
}

std::optional<JobView> SlurmClient::ShowJob(const std::string& job) const {
  return JobView::Parse(
      Run({"scontrol", "--oneliner", "show", "job", job}).out);
}

std::string SlurmClient::DescribeSite() const {
  return slurm::DescribeSite(
      workers::QuoteOutput(RunCommand({"id", "-un"}, context_).out),
      [this](const Words& words) { return Run(words).out; });
}

// From "slurm-wlm 24.11.5".
unsigned SlurmClient::Release() const {
  const std::string text = Run({"scontrol", "--version"}).out;
  const auto parts = SplitAt(text.substr(text.rfind(' ') + 1) + "..", '.');
  return 100 * ParseNumber<unsigned>(parts[0]).value_or(0) +
         ParseNumber<unsigned>(parts[1]).value_or(0);
}

}  // namespace ssi::slurm
