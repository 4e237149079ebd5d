# Generated protobuf code is a separate target, without our warning flags.
add_library(ssi_pool_messages STATIC)
add_library(ssi::pool_messages ALIAS ssi_pool_messages)
ssi_cold(ssi_pool_messages)
target_link_libraries(ssi_pool_messages PUBLIC protobuf::libprotobuf ssi_sanitize)
target_include_directories(ssi_pool_messages
                           SYSTEM PUBLIC ${PROJECT_BINARY_DIR}/src)
file(MAKE_DIRECTORY ${PROJECT_BINARY_DIR}/src/workers)
set_target_properties(ssi_pool_messages PROPERTIES UNITY_BUILD OFF)
protobuf_generate(TARGET ssi_pool_messages LANGUAGE cpp
  PROTOS ${CMAKE_CURRENT_SOURCE_DIR}/pool.proto
  PROTOC_OUT_DIR ${PROJECT_BINARY_DIR}/src/workers)

ssi_library(workers COLD
  SOURCES batch_system.cc command.cc demand.cc describe.cc job_script.cc pbs.cc
          policy.cc pool.cc pool_file.cc pool_runner.cc query_schedule.cc
          slurm.cc slurm_options.cc worker_directory.cc
  DEPS ssi::base ssi::proto ssi::pool_messages)
