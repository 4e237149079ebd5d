#include "base/log.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <string_view>

#include <spdlog/sinks/base_sink.h>
#include <spdlog/sinks/stdout_sinks.h>
#include <spdlog/spdlog.h>

#include "base/unique_fd.h"

namespace ssi {

namespace {

spdlog::level::level_enum SpdlogLevel(LogLevel level) {
  if (const char* wanted = std::getenv("SSI_LOG");
      wanted != nullptr && std::string_view(wanted) == "debug") {
    return spdlog::level::debug;
  }
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarning:
      return spdlog::level::warn;
  }
  return spdlog::level::info;
}

void Install(std::shared_ptr<spdlog::logger> logger, LogLevel level,
             const char* pattern) {
  logger->set_pattern(pattern);
  logger->set_level(SpdlogLevel(level));
  logger->flush_on(spdlog::level::info);
  spdlog::set_default_logger(std::move(logger));
}

class FileSink final
    : public spdlog::sinks::base_sink<spdlog::details::null_mutex> {
 public:
  explicit FileSink(std::string path) : path_(std::move(path)) {}

  Status OpenFile() {
    SSI_ASSIGN(file_, Open(path_, O_WRONLY | O_CREAT | O_APPEND, 0600));
    ::dup2(file_.get(), 1);
    ::dup2(file_.get(), 2);
    return {};
  }

 protected:
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    if (!IsStillAtPath()) {
      (void)OpenFile();
    }
    (void)WriteAll(file_.get(), line.data(), line.size());
  }
  void flush_() override {}

 private:
  [[nodiscard]] bool IsStillAtPath() const {
    struct stat of_file {};
    struct stat of_path {};
    return ::fstat(file_.get(), &of_file) == 0 &&
           ::stat(path_.c_str(), &of_path) == 0 &&
           of_file.st_dev == of_path.st_dev && of_file.st_ino == of_path.st_ino;
  }

  std::string path_;
  UniqueFd file_;
};

}  // namespace

void LogToStderr(const std::string& program, LogLevel level) {
  // A single-threaded (_st) sink is enough: only one thread logs, and helper
  // threads report to it.
  auto sink = std::make_shared<spdlog::sinks::stderr_sink_st>();
  Install(std::make_shared<spdlog::logger>(program, std::move(sink)), level,
          "%n: %v");
}

Status LogToFile(const std::string& program, const std::string& path,
                 LogLevel level) {
  auto sink = std::make_shared<FileSink>(path);
  SSI_TRY(sink->OpenFile());
  Install(std::make_shared<spdlog::logger>(program, std::move(sink)), level,
          "%Y-%m-%d %H:%M:%S.%e %P %n %l: %v");
  return {};
}

}  // namespace ssi
