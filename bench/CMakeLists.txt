# cmake --build build/release --target bench, then bench/run (README.md).
# Nothing here is built by default.
function(ssi_bench_guest name)
  add_executable(bench_${name} EXCLUDE_FROM_ALL ${name}.cc)
  target_compile_options(bench_${name} PRIVATE -O2 -Wall -Wextra)
  target_compile_definitions(bench_${name} PRIVATE _GNU_SOURCE)
  set_target_properties(bench_${name} PROPERTIES
    RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench OUTPUT_NAME ${name})
  add_dependencies(bench bench_${name})
endfunction()

add_executable(bench_floors EXCLUDE_FROM_ALL
  floors.cc floors_calls.cc floors_stream.cc support.cc)
target_link_libraries(bench_floors PRIVATE ssi_flags ssi::proto ssi::supervisor)
target_include_directories(bench_floors PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
ssi_compile_settings(bench_floors)
set_target_properties(bench_floors PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench OUTPUT_NAME floors)

add_executable(bench_simulate EXCLUDE_FROM_ALL simulate.cc)
target_link_libraries(bench_simulate PRIVATE ssi_flags ssi::simulation
                      CLI11::CLI11)
ssi_compile_settings(bench_simulate)
set_target_properties(bench_simulate PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/bench OUTPUT_NAME simulate)

add_custom_target(bench DEPENDS bench_floors bench_simulate ssid ssirun ssictl)
ssi_bench_guest(forks)
ssi_bench_guest(calls)
ssi_bench_guest(spin)
ssi_bench_guest(resident)
ssi_bench_guest(rewrite)
ssi_bench_guest(task)
ssi_bench_guest(transfer)

add_subdirectory(simulation)
