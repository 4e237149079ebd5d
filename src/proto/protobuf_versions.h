// Hides the differences between protobuf 3.21 and later releases from the code
// that prints JSON or parses untrusted messages.
#ifndef SSI_PROTO_PROTOBUF_VERSIONS_H_
#define SSI_PROTO_PROTOBUF_VERSIONS_H_

#include <google/protobuf/stubs/common.h>
#include <google/protobuf/util/json_util.h>

#if GOOGLE_PROTOBUF_VERSION >= 4022000
#include <absl/log/globals.h>
#else
#include <google/protobuf/stubs/logging.h>
#endif

namespace ssi::proto {

// Returns the options of ssi's JSON output: fields keep their names from the
// .proto file, and are printed even if they have their default value.
inline google::protobuf::util::JsonPrintOptions JsonOptions(bool whitespace) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = whitespace;
  options.preserve_proto_field_names = true;
#if GOOGLE_PROTOBUF_VERSION >= 5026000
  options.always_print_fields_with_no_presence = true;
#else
  options.always_print_primitive_fields = true;
#endif
  return options;
}

// Keeps protobuf from logging errors to stderr, at least while it exists.
#if GOOGLE_PROTOBUF_VERSION >= 4022000
struct LogSilencer {
  LogSilencer() { absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal); }
};
#else
using google::protobuf::LogSilencer;
#endif

}  // namespace ssi::proto

#endif  // SSI_PROTO_PROTOBUF_VERSIONS_H_
