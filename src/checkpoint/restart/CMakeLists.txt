ssi_library(restart COLD
  SOURCES choose_checkpoint.cc cpu_rules.cc file_plan.cc job_directory.cc
          output_plan.cc plan_restart.cc restart_point.cc
          restarted_job.cc restarted_streams.cc scratch.cc
          saved_task.cc shared_log.cc start_over.cc task_plan.cc undo_plan.cc
  DEPS ssi::base ssi::checkpoint ssi::fs_shared ssi::process ssi::undo
       PkgConfig::libxxhash)
