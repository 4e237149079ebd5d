ssi_test(checkpoint_store_test LABEL unit
  SOURCES unit/checkpoint/directory_prescan_test.cc
          unit/checkpoint/common_programs_test.cc
          unit/checkpoint/directories_test.cc
          unit/checkpoint/format_test.cc
          unit/checkpoint/job_files_test.cc
          unit/checkpoint/manifest_test.cc
          unit/checkpoint/pages_test.cc
          unit/checkpoint/roll_back_test.cc
          unit/checkpoint/store_test.cc
          unit/checkpoint/checkpoint_options_test.cc
  DEPS ssi::checkpoint ssi::undo ssi_test_support)
ssi_test(checkpoint_decisions_test LABEL unit
  SOURCES unit/checkpoint/connections_test.cc
          unit/checkpoint/tcp_activity_test.cc
          unit/checkpoint/conversion_plan_test.cc
          unit/checkpoint/obstacles_test.cc
          unit/checkpoint/large_areas_test.cc
          unit/checkpoint/needed_files_test.cc
          unit/checkpoint/pagemap_test.cc
          unit/checkpoint/pending_answers_test.cc
          unit/checkpoint/refill_plan_test.cc
          unit/checkpoint/rss_limit_test.cc
          unit/checkpoint/timed_waits_test.cc
          unit/checkpoint/lock_purpose_test.cc
          unit/checkpoint/mapping_view_test.cc
          unit/checkpoint/reservations_test.cc
  DEPS ssi::checkpoint ssi_test_support)
