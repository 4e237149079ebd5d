ssi_test(agent_test LABEL integration
  SOURCES integration/process/agent_test.cc
          integration/process/proc_files_test.cc
          integration/process/signal_requeue_test.cc
          integration/process/tracee_test.cc
  DEPS ssi::process)
ssi_test(vdso_test LABEL integration
  SOURCES integration/process/vdso_test.cc
  DEPS ssi::process)
ssi_test(cpu_clocks_test LABEL integration
  SOURCES integration/process/cpu_clocks_test.cc
  DEPS ssi::process)
ssi_test(foreign_state_test LABEL integration
  SOURCES integration/process/cpuid_trap_test.cc
          integration/process/cpu_numbers_test.cc
          integration/process/foreign_state_test.cc
  DEPS ssi::process)
ssi_test(pinned_reads_test LABEL integration
  SOURCES integration/process/pinned_reads_test.cc
  DEPS ssi::checkpoint ssi_test_support PkgConfig::fuse3)
