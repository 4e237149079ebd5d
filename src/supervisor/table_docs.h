// Renders the call table as Markdown for docs/reference/system-calls.md. Only
// the tests call it, to keep that document in sync with the table.
#ifndef SSI_SUPERVISOR_TABLE_DOCS_H_
#define SSI_SUPERVISOR_TABLE_DOCS_H_

#include <string>

namespace ssi::supervisor {

// Returns one table row per call (number, name, class, remote differences),
// then the ioctl requests and prctl options. The output is the same on every
// machine.
std::string RenderTable();

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_TABLE_DOCS_H_
