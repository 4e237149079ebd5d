#include "slurm/site_rules.h"

#include <algorithm>

#include "base/files.h"
#include "base/strings.h"

namespace ssi::slurm {

namespace {

std::vector<Fields> PartitionsOf(const SiteRules& site, const Placement& job) {
  const auto names = SplitAt(job.partitions, ',');
  std::vector<Fields> found = site.partitions;
  std::erase_if(found, [&names](const Fields& partition) {
    return names.empty()
               ? partition.Text("Default") != "YES"
               : !std::ranges::contains(names, partition.Text("PartitionName"));
  });
  return found;
}

SiteRules::Qos QosNamed(const SiteRules& site, const std::string& name) {
  const auto found =
      std::ranges::find(site.qos, LowerCase(name), &SiteRules::Qos::name);
  return found == site.qos.end() ? SiteRules::Qos() : *found;
}

// One for the partition overrides the one for all.
SiteRules::Association AssociationOf(const SiteRules& site,
                                     const Placement& job,
                                     const std::string& partition) {
  SiteRules::Association found;
  for (const auto& one : site.associations) {
    if ((job.account.empty() ? one.is_default
                             : one.account == LowerCase(job.account)) &&
        (one.partition == partition ||
         (one.partition.empty() && found.account.empty()))) {
      found = one;
    }
  }
  return found;
}

// The first MaxWall counts, among the partition's QOS, the job's and the
// association (Slurm's acct_policy.c).
unsigned TimeLimitIn(const SiteRules& site, const Placement& job,
                     const Fields& partition) {
  const auto association =
      AssociationOf(site, job, partition.Text("PartitionName"));
  const auto own = QosNamed(site, !job.qos.empty() ? job.qos
                                  : association.default_qos.empty()
                                      ? "normal"
                                      : association.default_qos);
  std::vector<unsigned> walls = {QosNamed(site, partition.Text("QoS")).max_wall,
                                 own.max_wall, association.max_wall};
  if (own.flags.contains("OverPartQOS")) {
    std::swap(walls[0], walls[1]);
  }
  std::erase(walls, 0U);
  const unsigned most = own.flags.contains("PartitionTimeLimit")
                            ? 0
                            : partition.Seconds("MaxTime");
  return walls.empty() ? most : most == 0 ? walls[0] : std::min(most, walls[0]);
}

}  // namespace

SiteRules SiteRules::Parse(const std::string& text) {
  const auto parts = SplitAt(text + "\f\f\f\f", '\f');
  SiteRules site;
  site.AddPartitions(parts[0]);
  site.AddAccountingCache(parts[1]);
  site.AddAccountingDetails(parts[2], parts[3]);
  return site;
}

void SiteRules::AddPartitions(const std::string& text) {
  for (const std::string& line : SplitAt(text, '\n')) {
    partitions.emplace_back(line);
  }
}

void SiteRules::AddAccountingCache(const std::string& text) {
  for (const std::string& line : SplitAt(text, '\n')) {
    const Fields record(line);
    const unsigned wall =
        60 * ParseNumber<unsigned>(record.Text("MaxWallPJ")).value_or(0);
    if (line.starts_with("QOS=")) {
      const std::string name = record.Text("QOS");  // as in "normal(1)"
      qos.push_back({name.substr(0, name.rfind('(')), wall, "",
                     record.Text("PreemptMode")});
    } else if (line.starts_with("ClusterName=") &&
               !record.Text("UserName").empty()) {
      associations.push_back({record.Text("Account"), record.Text("Partition"),
                              wall, "", record.Text("DefAssoc") == "Yes"});
    }
  }
}

void SiteRules::AddAccountingDetails(const std::string& flags,
                                     const std::string& defaults) {
  for (const std::string& line : SplitAt(flags, '\n')) {
    const auto fields = SplitAt(line + "||", '|');
    if (const auto found = std::ranges::find(qos, fields[0], &Qos::name);
        found != qos.end()) {
      found->flags = fields[1];
    }
  }
  for (const std::string& line : SplitAt(defaults, '\n')) {
    const auto fields = SplitAt(line + "|||", '|');
    for (Association& one : associations) {
      if (one.account == fields[0]) {
        one.default_qos = fields[1].empty() && !fields[2].contains(',')
                              ? fields[2]
                              : fields[1];
      }
    }
  }
}

void SiteRules::ForgetMaxWalls() {
  for (Qos& one : qos) {
    one.max_wall = 0;
  }
  for (Association& one : associations) {
    one.max_wall = 0;
  }
}

std::vector<unsigned> SiteRules::TimeLimits(const Placement& job) const {
  std::vector<unsigned> limits;
  for (const Fields& partition : PartitionsOf(*this, job)) {
    limits.push_back(TimeLimitIn(*this, job, partition));
  }
  return limits;
}

unsigned SiteRules::TimeLimitOfAnyQos(Placement job,
                                      const Fields& partition) const {
  unsigned longest = 0;
  for (const std::string& name : SplitAt(job.qos + ",", ',')) {
    job.qos = name;
    const unsigned limit = TimeLimitIn(*this, job, partition);
    if (limit == 0) {
      return 0;
    }
    longest = std::max(longest, limit);
  }
  return longest;
}

bool SiteRules::MayPreempt(const Placement& job) const {
  return std::ranges::any_of(PartitionsOf(*this, job),
                             [](const Fields& partition) {
                               return partition.Text("PreemptMode") != "OFF";
                             });
}

bool SiteRules::PreemptsByCancelling(const Placement& job) const {
  const std::string of_qos = QosNamed(*this, job.qos).preempt_mode;
  const auto own = PartitionsOf(*this, job);
  return of_qos.empty() || of_qos == "OFF"
             ? !own.empty() && own[0].Text("PreemptMode").contains("CANCEL")
             : of_qos.contains("CANCEL");
}

std::string DescribeSite(const std::string& user,
                         const std::function<std::string(const Words&)>& run) {
  const std::string accounting =
      run({"scontrol", "--oneliner", "show", "assoc_mgr", "flags=qos,assoc",
           "users=" + user});
  std::string text =
      run({"scontrol", "--all", "--oneliner", "show", "partition"}) + '\f' +
      accounting;
  if (accounting.contains("\nQOS=")) {
    text += '\f' + run({"sacctmgr", "-nP", "show", "qos", "format=name,flags"});
    text += '\f' + run({"sacctmgr", "-nP", "show", "assoc", "user=" + user,
                        "format=account,defaultqos,qos"});
  }
  return text;
}

}  // namespace ssi::slurm
