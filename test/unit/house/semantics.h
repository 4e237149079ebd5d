// Regenerates the system call table in docs/reference/system-calls.md. The text
// above the marker is handwritten. Used by write_semantics.cc and docs_test.cc.
#ifndef SSI_TEST_UNIT_HOUSE_SEMANTICS_H_
#define SSI_TEST_UNIT_HOUSE_SEMANTICS_H_

#include <stdexcept>
#include <string>

#include "supervisor/table_docs.h"

namespace ssi::test {

// Returns `text` with this build's table below its marker.
inline std::string WithTable(const std::string& text) {
  const std::string marker = "<!-- made from the call table: -->\n";
  auto at = text.find(marker);
  if (at == std::string::npos) {
    throw std::runtime_error(
        "docs/reference/system-calls.md has lost its marker");
  }
  return text.substr(0, at + marker.size()) + "\n" + supervisor::RenderTable();
}

}  // namespace ssi::test

#endif  // SSI_TEST_UNIT_HOUSE_SEMANTICS_H_
