#include "checkpoint/checkpoint_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/shell_quote.h"

namespace ssi {

checkpoint::Settings SettingsOf(
    const CheckpointOptions& options,
    const std::optional<checkpoint::Settings>& before) {
  checkpoint::Settings settings;
  if (before) {
    settings = *before;
  } else {
    settings.set_every(Nanos(std::chrono::minutes(10)).count());
    settings.set_keep(3);
    settings.set_save_limit(std::uint64_t{1} << 30);
  }
  if (options.every) {
    settings.set_every(options.every->count());
  }
  settings.set_longest_interval(
      options.every ? 0 : options.longest_interval.count());
  settings.set_keep(options.keep.value_or(settings.keep()));
  settings.set_save_limit(options.save_limit.value_or(settings.save_limit()));
  if (!options.save.empty()) {
    settings.mutable_save()->Assign(options.save.begin(), options.save.end());
  }
  settings.set_replicas(options.replicas.value_or(settings.replicas()));
  settings.set_reconnects(options.reconnects || settings.reconnects());
  settings.set_io_uring(options.io_uring.value_or(settings.io_uring()));
  if (options.on_loss) {
    settings.set_goes_back(*options.on_loss == OnLoss::kRestart);
  }
  return settings;
}

Nanos IntervalAfter(const checkpoint::Settings& settings, Nanos duration) {
  constexpr int kTimePerSave = 50;  // saving takes 2 % of the time
  return std::max(
      Nanos(settings.every()),
      std::min(kTimePerSave * duration, Nanos(settings.longest_interval())));
}

std::string RestartHint(const std::string& directory, unsigned last) {
  return last == 0 ? ""
                   : fmt::format(
                         "; `ssirun --restart {} --rollback` resumes from "
                         "checkpoint {}",
                         ShellQuote(directory), last);
}

}  // namespace ssi
