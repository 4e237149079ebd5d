// Reads the values in the options and the output of Slurm's commands. Pure.
#ifndef SSI_SLURM_FIELDS_H_
#define SSI_SLURM_FIELDS_H_

#include <limits>
#include <map>
#include <optional>
#include <string>

namespace ssi::slurm {

inline constexpr unsigned kUnlimited = std::numeric_limits<unsigned>::max();
// Returns seconds, for any format of `sbatch --time`.
std::optional<unsigned> ParseSlurmTime(const std::string& text);
// Parses [[HOURS:]MINUTES:]SECONDS.
std::optional<unsigned> ParseClockTime(const std::string& text);

// The words NAME=VALUE of one line of `scontrol --oneliner`.
class Fields {
 public:
  explicit Fields(const std::string& line);
  // Returns "" if the field is missing, or is "(null)".
  [[nodiscard]] std::string Text(const std::string& name) const;
  // Returns 0 if there is no limit.
  [[nodiscard]] unsigned Seconds(const std::string& name) const;

 private:
  std::map<std::string, std::string> values_;
};

}  // namespace ssi::slurm

#endif  // SSI_SLURM_FIELDS_H_
