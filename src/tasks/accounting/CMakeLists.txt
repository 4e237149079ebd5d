ssi_messages(accounting_messages accounting.proto)

ssi_library(accounting COLD
  SOURCES packed_batch.cc reader.cc report.cc writer.cc
  DEPS ssi::base ssi::accounting_messages)
