#include "slurm/jobs/site_config.h"

#include <cstdlib>

namespace ssi::slurm {

namespace {

// From a line such as "SlurmdTimeout     = 300 sec".
std::optional<unsigned> SettingIn(const std::string& text,
                                  const std::string& name) {
  const auto sign = text.find('=', text.find("\n" + name + " "));
  return sign == std::string::npos
             ? std::nullopt
             : std::optional(static_cast<unsigned>(
                   std::strtoul(&text[sign + 1], nullptr, 10)));
}

}  // namespace

std::optional<SiteConfig> SiteConfig::Parse(const std::string& text) {
  return SettingIn(text, "JobRequeue").transform([&text](unsigned requeue) {
    return SiteConfig{requeue != 0,
                      SettingIn(text, "SlurmdTimeout").value_or(0),
                      SettingIn(text, "KillWait").value_or(0)};
  });
}

}  // namespace ssi::slurm
