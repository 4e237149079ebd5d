// Formats the list of slow files for `ssictl why`, `ssictl ps` and `ssirun
// --explain`.
#ifndef SSI_PROTO_SLOW_FILE_TEXT_H_
#define SSI_PROTO_SLOW_FILE_TEXT_H_

#include <string>

#include <fmt/format.h>

#include "base/text_format.h"
#include "proto/control.pb.h"

namespace ssi::proto {

inline std::string SlowFilesText(
    const google::protobuf::RepeatedPtrField<wire::SlowFile>& files,
    const std::string& head) {
  std::string text;
  for (const wire::SlowFile& file : files) {
    text += WrapText(
        head,
        fmt::format("{}: about {} forwarded {}s, because {}{}{}", file.path(),
                    file.calls(),
                    file.access() == "path" ? "call" : file.access(),
                    file.reason(),
                    file.advice().empty() ? "" : ". Remedy: ", file.advice()));
  }
  return text;
}

}  // namespace ssi::proto

#endif  // SSI_PROTO_SLOW_FILE_TEXT_H_
