// Serializer for the Prometheus text and OpenMetrics exposition formats. Used
// by metrics.cc.
#ifndef SSI_NODE_WEB_METRICS_WRITER_H_
#define SSI_NODE_WEB_METRICS_WRITER_H_

#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

#include "node/web/metrics.h"

namespace ssi::web {

// Start a metric family with Gauge() or Counter(), then add its samples.
class MetricsWriter {
 public:
  using Labels =
      std::initializer_list<std::pair<std::string_view, std::string_view>>;

  explicit MetricsWriter(MetricsFormat format) : format_(format) {}

  void Gauge(std::string_view name, std::string_view help);
  // `name` omits the "_total" suffix, which is added to the samples.
  void Counter(std::string_view name, std::string_view help);
  void Sample(double value, Labels labels = {});
  // Finishes and returns the text.
  std::string Take();

 private:
  void Head(std::string_view name, std::string_view type,
            std::string_view help);

  MetricsFormat format_;
  std::string sample_;  // sample name of the current family
  std::string text_;
};

}  // namespace ssi::web

#endif  // SSI_NODE_WEB_METRICS_WRITER_H_
