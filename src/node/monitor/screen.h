// Lays out ssimon's Model as styled lines, so that the terminal code needs no
// knowledge of the cluster. Used by monitor.cc and bin/ssimon.cc.
#ifndef SSI_NODE_MONITOR_SCREEN_H_
#define SSI_NODE_MONITOR_SCREEN_H_

#include <cstddef>
#include <string>
#include <vector>

#include "node/monitor/model.h"
#include "node/monitor/text.h"

namespace ssi::monitor {

// Returns `height` lines, each no wider than `width`.
std::vector<Line> Render(const Model& model, std::size_t width,
                         std::size_t height);
// Returns the item that Render() puts on `line`.
ScreenItem ItemAt(const Model& model, std::size_t width, std::size_t height,
                  std::size_t line);
// Returns the number of rows that the focused list can show.
std::size_t PageOf(const Model& model, std::size_t height);
// Renders all rows as plain text, for ssimon --once.
std::string RenderAll(const Model& model, std::size_t width);

}  // namespace ssi::monitor

#endif  // SSI_NODE_MONITOR_SCREEN_H_
