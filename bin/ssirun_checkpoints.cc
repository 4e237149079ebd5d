#include "ssirun_checkpoints.h"

#include <filesystem>

#include "base/files.h"

namespace ssi {

namespace {

std::string Absolute(const std::string& path) {
  const auto normal = std::filesystem::absolute(path).lexically_normal();
  return normal.has_filename() ? normal : normal.parent_path();
}

}  // namespace

void AddCheckpointOptions(CLI::App& app, CheckpointFlags& line) {
  auto* checkpoint =
      app.add_option("--checkpoint", line.options.directory,
                     "Save checkpoints of the job in DIR. With --direct, DIR "
                     "may be left out for $SSI_STATE_DIR/saved")
          ->type_name("DIR");
  app.add_option("--every", line.every,
                 "Checkpoint interval, like 30m or 2h (default 10m); 0: only "
                 "on `ssictl checkpoint`")
      ->type_name("TIME")
      ->check(CheckPeriod);
  app.add_option(
         "--keep", line.options.keep,
         "Number of checkpoints to keep (default 3; 2 for a direct task)")
      ->type_name("N")
      ->check(CLI::Range(1U, 1000U));
  app.add_option("--save", line.options.save,
                 "Copy DIR into each checkpoint, to undo the changes of other "
                 "programs too; may be repeated")
      ->type_name("DIR")
      ->allow_extra_args(false)
      ->check(CLI::ExistingDirectory);
  app.add_option("--save-limit", line.save_limit,
                 "Copy at most this much file data (default 1G)")
      ->type_name("SIZE")
      ->check([](const std::string& text) {
        return ParseSize(text) ? "" : text + " is not a size (like 2G)";
      });
  app.add_option("--on-loss", line.on_loss,
                 "If a remote node is lost: fail (default), or restart from "
                 "the last checkpoint")
      ->type_name("RULE")
      ->check(CLI::IsMember({"fail", "restart"}));
  app.add_option("--replicas", line.options.replicas,
                 "Copy each checkpoint to N other nodes")
      ->type_name("N")
      ->check(CLI::Range(0U, 1000U));
  app.add_flag(
      "--reconnect", line.options.reconnects,
      "Save the job even while it uses outgoing TCP connections; after "
      "a restart it finds them reset");
  app.add_flag_callback(
      "--no-io-uring",
      [&line] { line.options.io_uring = checkpoint::DENY_TO_ALL; },
      "Deny io_uring, which cannot be saved, to all programs and not only to "
      "libuv");
  app.add_flag_callback(
         "--io-uring",
         [&line] { line.options.io_uring = checkpoint::DENY_TO_NONE; },
         "Allow io_uring to all programs")
      ->excludes("--no-io-uring");
  auto* engine =
      app.add_option("--engine", line.engine,
                     "home (default): migrate single processes; criu: migrate "
                     "the whole job, to nodes that share its files")
          ->type_name("ENGINE")
          ->check(CLI::IsMember({"home", "criu"}));
  auto* restart =
      app.add_option("--restart", line.restart,
                     "Resume the job from the newest checkpoint in DIR")
          ->type_name("DIR");
  app.add_flag("--rollback", line.roll_back,
               "On restart, undo the job's changes to files");
  app.add_flag("--as-is", line.as_is,
               "On restart, accept changed files as they are");
  app.add_flag("--any-cpu", line.options.any_cpu,
               "Resume even on a CPU on which the program may crash or compute "
               "wrong results");
  app.add_flag("--new-input", line.new_input,
               "On restart, standard input has only the data that the job has "
               "not read yet")
      ->needs(restart);
  checkpoint->excludes(restart);
  for (auto* option : {checkpoint, restart, engine}) {
    option->excludes("--home");
    option->excludes("--explain");
  }
  restart->excludes("--on");
  restart->excludes("--best");
}

std::optional<std::string> ResolveCheckpointOptions(CheckpointFlags& line,
                                                    bool has_command,
                                                    bool is_direct) {
  CheckpointOptions& options = line.options;
  if (options.any_cpu && line.restart.empty() && !is_direct) {
    return "--any-cpu is for --restart and --direct";
  }
  if (options.directory.empty() && line.restart.empty()) {
    if (options.reconnects || options.io_uring) {
      return "--reconnect, --no-io-uring and --io-uring are for --checkpoint "
             "and --restart";
    }
    const bool for_them = !line.every.empty() || !options.save.empty() ||
                          !line.save_limit.empty() || !line.on_loss.empty() ||
                          options.keep || options.replicas;
    return for_them
               ? std::optional<std::string>(
                     "--every, --keep, --save, --save-limit, --on-loss and "
                     "--replicas are for --checkpoint and --restart")
               : std::nullopt;
  }
  if (line.restart.empty() && (line.roll_back || line.as_is) && !is_direct) {
    return "--rollback and --as-is are for --restart";
  }
  if (!line.restart.empty() && has_command) {
    return "--restart takes no command: it resumes the CMD of the checkpoint";
  }
  options.every = ParsePeriod(line.every);
  options.save_limit = ParseSize(line.save_limit);
  if (!line.on_loss.empty()) {
    options.on_loss =
        line.on_loss == "restart" ? OnLoss::kRestart : OnLoss::kFail;
  }
  for (auto& directory : options.save) {
    directory = Absolute(directory);
  }
  if (line.restart.empty()) {
    options.directory = Absolute(options.directory);
    return std::nullopt;
  }
  // New checkpoints go to the directory that the job restarts from.
  options.directory = Absolute(line.restart);
  options.restart = line.roll_back ? ChangedFiles::kRollBack
                    : line.as_is   ? ChangedFiles::kAsIs
                                   : ChangedFiles::kRefuse;
  if (line.roll_back && line.as_is) {
    options.restart = ChangedFiles::kRollBackSome;
  }
  options.new_input = line.new_input;
  return std::nullopt;
}

}  // namespace ssi
