ssi_library(stand_in COLD
  SOURCES traced_at_home.cc freeze.cc held_transfer.cc mpi_ranks.cc
          held_wait.cc file_versions.cc file_writers.cc inherited_tracee.cc
          kept_file.cc mapped_files.cc movable.cc fd_exporter.cc stand_in.cc
          stand_in_end.cc stand_in_fork.cc stand_in_kept.cc stand_in_refill.cc
          stand_in_thread.cc stand_in_timers.cc traced_run.cc yama.cc
          file_view.cc io_rings.cc reopen_file.cc
  DEPS ssi::base ssi::process ssi::fs ssi::supervisor ssi::migration ssi::waits)
