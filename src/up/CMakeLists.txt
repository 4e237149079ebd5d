ssi_library(up COLD
  SOURCES allocation.cc ask_pass.cc batch_job.cc cluster_down.cc cluster_up.cc
          far_node.cc far_words.cc home.cc host_file.cc host_list.cc
          host_range.cc kept_cluster.cc key_check.cc leave_all.cc logout.cc
          node_choice.cc node_script.cc passwords.cc programs.cc report.cc
          slurm_down.cc slurm_up.cc srun_step.cc ssh_session.cc ssh_words.cc
          start_ssid.cc tour.cc turn.cc visit.cc
  DEPS ssi::base ssi::node ssi::proto PkgConfig::libxxhash PkgConfig::libzstd)
