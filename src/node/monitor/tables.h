// Formats all rows of ssimon's node and process tables. Used by screen.cc,
// which picks the visible rows.
#ifndef SSI_NODE_MONITOR_TABLES_H_
#define SSI_NODE_MONITOR_TABLES_H_

#include <cstddef>
#include <vector>

#include "node/monitor/model.h"
#include "node/monitor/text.h"

namespace ssi::monitor {

struct Table {
  Line heading;
  std::vector<Line> rows;
  std::size_t chosen = 0;  // selected row; must be visible
};

Table NodesTable(const Model& model, std::size_t width);
Table ProcessesTable(const Model& model, std::size_t width);

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_TABLES_H_
