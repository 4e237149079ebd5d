#include "checkpoint/undo/record/connection_kind.h"

#include <algorithm>
#include <array>
#include <string_view>

namespace ssi::undo {

namespace {

constexpr auto kSubmittingPrograms =
    std::to_array<std::string_view>({"bsub", "qsub", "sbatch"});
constexpr auto kQueryingPrograms = std::to_array<std::string_view>(
    {"qstat", "sacct", "sacctmgr", "scontrol", "sinfo", "sprio", "squeue",
     "sshare", "ssictl", "sstat"});
// DNS, Kerberos and LDAP.
constexpr auto kLookupPorts = std::to_array<std::uint16_t>({53, 88, 389, 636});

}  // namespace

ConnectionKind ClassifyConnection(const std::string& program,
                                  const std::vector<std::string>& arguments,
                                  std::uint16_t port) {
  using enum ConnectionKind;
  if (std::ranges::contains(kLookupPorts, port) ||
      std::ranges::contains(kQueryingPrograms, program)) {
    return kQuery;
  }
  if (!std::ranges::contains(kSubmittingPrograms, program)) {
    return kEffect;
  }
  // The script's own arguments may look like these. Only an option that
  // precedes all other words is surely one of sbatch.
  if (arguments.size() > 1 && arguments[1] == "--test-only") {
    return kQuery;
  }
  return std::ranges::contains(arguments, "--wait") ||
                 std::ranges::contains(arguments, "-W")
             ? kAwaitedSubmission
             : kSubmission;
}

}  // namespace ssi::undo
