ssi_library(stand_in COLD
  SOURCES traced_at_home.cc freeze.cc mpi_ranks.cc
          inherited_tracee.cc
          movable.cc fd_exporter.cc stand_in.cc
          stand_in_end.cc stand_in_fork.cc stand_in_kept.cc stand_in_refill.cc
          stand_in_thread.cc stand_in_timers.cc yama.cc
          io_rings.cc reopen_file.cc
  DEPS ssi::base ssi::process ssi::fs_shared ssi::supervisor ssi::migration ssi::waits
       ssi::fs_home)
