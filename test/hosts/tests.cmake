add_executable(hosts_switch hosts/switch.cc)
target_link_libraries(hosts_switch PRIVATE ssi_flags)
add_executable(hosts_file_server hosts/file_server.cc)
target_link_libraries(hosts_file_server PRIVATE ssi_flags PkgConfig::fuse3 Threads::Threads)
set_target_properties(hosts_switch hosts_file_server PROPERTIES
  RUNTIME_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/tests)
ssi_test(hosts_test LABEL cluster TIMEOUT 400
  SOURCES hosts/machines_test.cc hosts/faults_test.cc hosts/up_test.cc
          hosts/readme_test.cc hosts/upgrade_test.cc hosts/read_cache_test.cc
          hosts/adopt_test.cc hosts/logins_test.cc hosts/host_job.cc hosts/hosts.cc
  DEPS ssi_test_support ssi::base)
add_dependencies(hosts_test ssid ssirun ssictl hosts_switch ssid_of_next_protocol)
ssi_test(restart_objects_test LABEL cluster TIMEOUT 400
  SOURCES hosts/restart_objects_test.cc hosts/hosts.cc
  DEPS ssi_test_support ssi::base)
add_dependencies(restart_objects_test ssid ssirun ssictl hosts_switch)
ssi_test(wide_hosts_test LABEL cluster TIMEOUT 400
  SOURCES hosts/wide_test.cc hosts/hosts.cc
  DEPS ssi_test_support ssi::base)
add_dependencies(wide_hosts_test ssid ssirun ssictl hosts_switch)

# Each file in direct/cases is a test of direct tasks under failures.
file(GLOB direct_cases CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_LIST_DIR}/direct/cases
     ${CMAKE_CURRENT_LIST_DIR}/direct/cases/*)
foreach(name IN LISTS direct_cases)
  add_test(NAME direct_failures.${name}
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/run-case ${name})
  set_tests_properties(direct_failures.${name} PROPERTIES
    LABELS long TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endforeach()

# Stories of `ssictl workers` with a real Slurm. They mostly wait for its clock.
foreach(name IN ITEMS long-job many-lines guest full-quota commands)
  foreach(tracking IN ITEMS cgroup linuxproc)
    add_test(NAME allocations.${name}.${tracking}
      COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/run-case ../slurm/${name} ${tracking})
    set_tests_properties(allocations.${name}.${tracking} PROPERTIES
      LABELS long TIMEOUT 900 SKIP_RETURN_CODE 77
      ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
  endforeach()
endforeach()

foreach(name IN ITEMS read_only_home tmp_in_memory no_user_namespaces firewall two_login_nodes)
  add_test(NAME sites.${name}
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/run-case ../slurm/sites linuxproc ${name})
  set_tests_properties(sites.${name} PROPERTIES
    LABELS long TIMEOUT 900 SKIP_RETURN_CODE 77
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endforeach()

set(run_case ${CMAKE_CURRENT_LIST_DIR}/direct/run-case)
function(ssibatch_test name runner case)
  add_test(NAME ssibatch.${name}
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/${runner} ../slurm/${case} linuxproc ${ARGN})
  set_tests_properties(ssibatch.${name} PROPERTIES
    LABELS long TIMEOUT 1500 SKIP_RETURN_CODE 77
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endfunction()
foreach(name IN ITEMS failing-saves headers kept-work left-files site-scratch snakemake usual-jobs
                      workflow-tools)
  ssibatch_test(${name} run-case ${name})
endforeach()
# Under this tracking, Slurm signals only the batch script.
add_test(NAME ssibatch.job-fate.cgroup COMMAND ${run_case} ../slurm/job-fate cgroup)
add_test(NAME ssibatch.in-debian-13.random-faults.cgroup
  COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/in-debian-13 ../slurm/random-faults cgroup 100)
set_tests_properties(ssibatch.job-fate.cgroup ssibatch.in-debian-13.random-faults.cgroup PROPERTIES
  LABELS long TIMEOUT 1500 SKIP_RETURN_CODE 77
  ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
ssibatch_test(run-case.random-faults run-case random-faults)
set_tests_properties(ssibatch.run-case.random-faults ssibatch.in-debian-13.random-faults.cgroup
  PROPERTIES RUN_SERIAL TRUE)
# On this system's Slurm, and on that of Debian 13.
foreach(runner IN ITEMS run-case in-debian-13)
  foreach(name IN ITEMS centres changes gromacs-chain job-fate limits out-of-memory
                        outside-effects pool-limits rehearsals rehearsed-scripts stories
                        straight-path submitted-scripts)
    ssibatch_test(${runner}.${name} ${runner} ${name})
  endforeach()
  # Their MPI ranks spin, and miss the time limits if they must share the CPUs.
  set_tests_properties(ssibatch.${runner}.gromacs-chain ssibatch.${runner}.submitted-scripts
    ssibatch.${runner}.rehearsed-scripts
    PROPERTIES PROCESSORS 3)
  foreach(who IN ITEMS admin runner)
    ssibatch_test(${runner}.time-min.${who} ${runner} time-min ${who})
  endforeach()
  foreach(fault IN ITEMS cancel cancel_after_grace requeue requeue_after_grace power_cut
                         late_power_cut preempted_power_cut requeue_is_forbidden controller_outage
                         controller_crash scancel_in_preemption scancel_in_resubmission)
    ssibatch_test(${runner}.${fault} ${runner} faults ${fault})
  endforeach()
endforeach()

foreach(name IN ITEMS many-tasks long-job wide ssh)
  add_test(NAME guides.${name} COMMAND ${run_case} ../slurm/guide linuxproc ${name})
  set_tests_properties(guides.${name} PROPERTIES
    LABELS long TIMEOUT 600 SKIP_RETURN_CODE 77
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endforeach()

# Real programs that CRIU cannot save alone, or that save themselves.
function(savable_test name)
  add_test(NAME savable.${name} COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/run-case ${ARGN})
  set_tests_properties(savable.${name} PROPERTIES
    LABELS long TIMEOUT 900 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endfunction()
foreach(name IN ITEMS julia node torchrun requests mpich openmpi pool_in_image gromacs_in_image)
  savable_test(${name} ../savable/story ${name})
endforeach()
savable_test(requeue ../slurm/requeue linuxproc)
savable_test(gpus ../slurm/gpus linuxproc)
savable_test(jupyter ../slurm/jupyter linuxproc)

# Each job script runs under a real sbatch, and as a task that is moved twice.
file(GLOB job_scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/direct/job-scripts/*.sh)
foreach(script IN LISTS job_scripts)
  cmake_path(GET script STEM name)
  add_test(NAME job_scripts.${name}
    COMMAND ${CMAKE_CURRENT_LIST_DIR}/direct/run-case ../slurm/job-script linuxproc ${name})
  set_tests_properties(job_scripts.${name} PROPERTIES
    LABELS long TIMEOUT 600 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endforeach()
