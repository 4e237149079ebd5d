ssi_library(up COLD
  SOURCES allocation.cc ask_pass.cc batch_job.cc cluster_down.cc cluster_up.cc
          node_command.cc host_errors.cc home.cc host_file.cc host_list.cc
          host_range.cc saved_cluster.cc key_check.cc leave_all.cc logout.cc
          node_choice.cc node_script.cc passwords.cc programs.cc report.cc
          slurm_down.cc slurm_up.cc srun_step.cc ssh_session.cc ssh_command.cc
          start_ssid.cc fan_out.cc file_lock.cc host_session.cc pool_setup.cc
          daemon_options.cc replace_ssid.cc shared_libraries.cc cluster_plan.cc
          placements.cc worker_options.cc
  DEPS ssi::base ssi::node ssi::proto PkgConfig::libxxhash PkgConfig::libzstd)
