ssi_test(memory_unit_test LABEL unit
  SOURCES unit/memory/memory_receiver_test.cc
          unit/memory/memory_store_test.cc unit/memory/page_hashes_test.cc
          unit/proto/support.cc
  DEPS ssi::memory)
