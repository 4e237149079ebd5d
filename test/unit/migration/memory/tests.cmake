ssi_test(memory_unit_test LABEL unit
  SOURCES unit/migration/memory/memory_receiver_test.cc
          unit/migration/memory/memory_store_test.cc unit/migration/memory/page_hashes_test.cc
          unit/proto/support.cc
  DEPS ssi::memory)
