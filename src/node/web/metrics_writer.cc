#include "node/web/metrics_writer.h"

#include <fmt/format.h>

namespace ssi::web {

namespace {

std::string Escaped(std::string_view value) {
  std::string text;
  for (char c : value) {
    if (c == '\n') {
      text += "\\n";
      continue;
    }
    if (c == '\\' || c == '"') {
      text += '\\';
    }
    text += c;
  }
  return text;
}

}  // namespace

// A counter's HELP and TYPE lines omit "_total" in OpenMetrics, but include it
// in the older format.
void MetricsWriter::Head(std::string_view name, std::string_view type,
                         std::string_view help) {
  bool is_short = type == "counter" && format_ == MetricsFormat::kOpenMetrics;
  std::string_view family = is_short ? name : std::string_view(sample_);
  text_ += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", family, help, type);
}

void MetricsWriter::Gauge(std::string_view name, std::string_view help) {
  sample_ = name;
  Head(name, "gauge", help);
}

void MetricsWriter::Counter(std::string_view name, std::string_view help) {
  sample_ = fmt::format("{}_total", name);
  Head(name, "counter", help);
}

void MetricsWriter::Sample(double value, Labels labels) {
  std::string names;
  for (const auto& [name, label] : labels) {
    names += fmt::format("{}{}=\"{}\"", names.empty() ? "" : ",", name,
                         Escaped(label));
  }
  text_ += names.empty() ? fmt::format("{} {}\n", sample_, value)
                         : fmt::format("{}{{{}}} {}\n", sample_, names, value);
}

std::string MetricsWriter::Take() {
  if (format_ == MetricsFormat::kOpenMetrics) {
    text_ += "# EOF\n";
  }
  return std::move(text_);
}

}  // namespace ssi::web
