#include "job/front/front_log.h"

#include <memory>
#include <utility>

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>

namespace ssi {

namespace {

class FrontSink final
    : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit FrontSink(std::function<void(std::string_view)> say)
      : say_(std::move(say)) {}

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    say_({line.data(), line.size()});
  }
  void flush_() override {}

 private:
  std::function<void(std::string_view)> say_;
};

}  // namespace

void LogToFront(std::function<void(std::string_view)> say,
                Verbosity verbosity) {
  auto logger = std::make_shared<spdlog::logger>(
      "ssirun", std::make_shared<FrontSink>(std::move(say)));
  logger->set_pattern("%n: %v");
  logger->set_level(verbosity == Verbosity::kDebug     ? spdlog::level::debug
                    : verbosity == Verbosity::kVerbose ? spdlog::level::info
                                                       : spdlog::level::warn);
  spdlog::set_default_logger(std::move(logger));
}

}  // namespace ssi
