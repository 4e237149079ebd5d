// The model as lines of a screen. What draws them knows nothing of nodes.
#ifndef SSI_MONITOR_SCREEN_H_
#define SSI_MONITOR_SCREEN_H_

#include <cstddef>
#include <string>
#include <vector>

#include "monitor/model.h"
#include "monitor/text.h"

namespace ssi::monitor {

// `height` lines, each no wider than `width`.
std::vector<Line> Render(const Model& model, std::size_t width,
                         std::size_t height);
// What Render has put into `line`.
Spot SpotAt(const Model& model, std::size_t width, std::size_t height,
            std::size_t line);
// How many processes fit on it.
std::size_t PageOf(const Model& model, std::size_t height);
// Everything, however long, for ssimon --once.
std::string RenderAll(const Model& model, std::size_t width);

}  // namespace ssi::monitor

#endif  // SSI_MONITOR_SCREEN_H_
