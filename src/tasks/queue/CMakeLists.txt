ssi_messages(queue_messages queue.proto)

ssi_library(queue COLD
  SOURCES client.cc dependencies.cc elements.cc job_line.cc job_run.cc job_spec.cc
          own_home.cc pool_choice.cc queue_pools.cc queued_job.cc
          job_logs.cc overview.cc scheduler.cc serve.cc store.cc submit.cc
  DEPS ssi::queue_messages ssi::tasks ssi::up)
