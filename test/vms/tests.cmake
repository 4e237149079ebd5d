# Each file in cases/ is a test on virtual machines (scripts/vms).
file(GLOB vm_cases CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_LIST_DIR}/cases
     ${CMAKE_CURRENT_LIST_DIR}/cases/*)
foreach(name IN LISTS vm_cases)
  add_test(NAME vms.${name} COMMAND ${CMAKE_CURRENT_LIST_DIR}/run-case ${name})
  set_tests_properties(vms.${name} PROPERTIES
    LABELS long TIMEOUT 1800 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE
    ENVIRONMENT SSI_BUILD=${PROJECT_BINARY_DIR})
endforeach()
ssi_guest(amd_instruction)
ssi_guest(cpu_number)
