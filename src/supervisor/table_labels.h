// Human-readable labels and cross-references for the call table's rows, which
// table_docs.cc renders into docs/reference/semantics.md. They do not affect
// how a call is handled.
#ifndef SSI_SUPERVISOR_TABLE_LABELS_H_
#define SSI_SUPERVISOR_TABLE_LABELS_H_

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "supervisor/call_table.h"

namespace ssi::supervisor {

// Returns the name of a rule's condition, like "MSG_ZEROCOPY". Empty if the
// rule's note already names it.
std::string_view ConditionOf(const CallRow& row, const ArgRule& rule);

// A section of docs/reference/semantics.md, and the calls that link to it.
struct DocSection {
  std::string_view heading;
  std::vector<std::string_view> calls;
};
std::span<const DocSection> AllDocSections();

// Returns a heading's Markdown anchor: "Timed waits" gives "timed-waits".
std::string AnchorOf(std::string_view heading);

}  // namespace ssi::supervisor

#endif  // SSI_SUPERVISOR_TABLE_LABELS_H_
