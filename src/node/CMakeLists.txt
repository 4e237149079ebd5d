ssi_library(node COLD
  SOURCES balancing/balancing.cc control/batch_list.cc hosting/busy_cpus.cc
          check/check.cc check/check_child.cc check/check_report.cc
          check/check_table.cc control/cluster_requests.cc
          control/control_client.cc control/control_server.cc
          control/control_sockets.cc daemon.cc daemon_requests.cc
          daemon_sessions.cc balancing/overload_detector.cc balancing/views.cc
          balancing/decision_log.cc membership/discovery.cc
          balancing/successors.cc
          hosting/preemption_handler.cc membership/event_log.cc
          membership/gossip_routes.cc membership/gossip_wire.cc
          hosting/guest_hosts.cc check/obstacles.cc
          balancing/home_counters.cc balancing/home_affinity.cc
          hosting/hosting.cc hosting/hours.cc balancing/job_hints.cc
          hosting/job_hosts.cc control/job_router.cc balancing/slot_broker.cc
          membership/links.cc hosting/load_meter.cc local_cluster.cc
          local_view.cc balancing/migration_log_file.cc
          balancing/migration_log.cc options.cc membership/peers.cc
          membership/peers_gossip.cc control/printing.cc
          check/probe_processes.cc check/probe_filter.cc check/probe_helper.cc
          check/probe_machine.cc check/probe_memory.cc check/probe_sandbox.cc
          check/probe_tls.cc check/probe_trace.cc balancing/process_meter.cc
          membership/reachable_address.cc
          hosting/replica_sender.cc hosting/replica_store.cc hosting/replicas.cc
          run_daemon.cc membership/self.cc hosting/session_hosts.cc
          hosting/sessions.cc hosting/speed.cc control/steering.cc
          membership/link_meter.cc balancing/slot_nodes.cc
          hosting/guest_slots.cc hosting/guest_usage.cc
          check/probe_criu.cc adopting/adoption_history.cc
          adopting/supervisor_launcher.cc adopting/adoptions.cc
          adopting/process_origin.cc adopting/active_processes.cc
          pools/daemon_pools.cc pools/demand_meter.cc pools/drain.cc
          pools/home_addresses.cc pools/pools.cc pools/work_survey.cc
          allocation/allocation_clock.cc allocation/allocation_watch.cc
          allocation/home_finder.cc allocation/slurm_job_query.cc
          allocation/suspension_announcer.cc hosting/node_work.cc
          membership/peers_forgetting.cc membership/suspensions.cc
          hosting/releases.cc control/status_summary.cc control/client_pids.cc
          hosting/task_admission.cc hosting/task_hosts.cc
          control/task_number_blocks.cc control/task_router.cc
  ALONE membership/links.cc membership/self.cc
  DEPS ssi::balancer ssi::base ssi::checkpoint ssi::fs_shared ssi::migration ssi::process ssi::proto
       ssi::supervisor ssi::remote ssi::job ssi::web ssi::workers)
