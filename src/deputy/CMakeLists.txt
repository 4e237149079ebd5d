ssi_library(deputy
  SOURCES away_usage.cc remote_job_link.cc remote_job_links.cc clock_wait.cc
          cpu_limit.cc deputy.cc deputy_exit.cc deputy_frames.cc
          deputy_traced_calls.cc deputy_lifecycle.cc deputy_memory.cc
          shared_memory_owners.cc memory_users.cc deputy_moves.cc
          deputy_placement.cc deputy_links.cc deputy_threads.cc history.cc
          home_move.cc reached_limits.cc reconnector.cc placement_machine.cc
          placement_transitions.cc remote_link.cc stand_in_source.cc
          stand_in_target.cc usage.cc visit_backoff.cc visit_children.cc
  DEPS ssi::deputy_calls ssi::stand_in ssi::base ssi::process ssi::proto ssi::fs_shared
       ssi::supervisor ssi::migration ssi::fs_home)
