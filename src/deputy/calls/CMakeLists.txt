ssi_library(deputy_calls
  SOURCES call_descriptor.cc call_server.cc child_usage.cc
          cpu_timer_deadlines.cc cpu_timer_watch.cc executor.cc home_signals.cc
          home_threads.cc lifecycle_jobs.cc open_job.cc own_file_calls.cc
          sent_signals.cc signal_origins.cc timer_calls.cc remote_access_job.cc
          traced_stand_in.cc waiter.cc
  DEPS ssi::stand_in ssi::base ssi::process ssi::proto ssi::supervisor
      )
