// The answers of PlanRestart (plan_restart.h), and of the checks that it makes.
#ifndef SSI_CHECKPOINT_RESTART_VERDICT_H_
#define SSI_CHECKPOINT_RESTART_VERDICT_H_

#include <cerrno>
#include <cstdint>
#include <expected>
#include <string>
#include <utility>

#include "base/result.h"

namespace ssi {

enum class RestartVerdict : std::uint8_t {
  kResume,
  kTryAnotherNode,  // this one lacks something, such as a CPU feature or a port
  kNeedsUser,       // the cause can pass, or the user can remove it
  kDamaged,         // the saved state can never be restored exactly
};

struct RestartRefusal {
  // An error that nobody has classified must not cost a checkpoint.
  // NOLINTNEXTLINE(google-explicit-constructor): SSI_TRY converts
  RestartRefusal(Error error) : reason(std::move(error.message)) {}
  RestartRefusal(RestartVerdict kind, std::string text)
      : verdict(kind), reason(std::move(text)) {}

  RestartVerdict verdict = RestartVerdict::kNeedsUser;
  std::string reason;
};

template <typename T>
using Planned = std::expected<T, RestartRefusal>;

template <typename... Args>
[[nodiscard]] std::unexpected<RestartRefusal> RefuseRestart(
    RestartVerdict verdict, fmt::format_string<Args...> format,
    Args&&... args) {
  return std::unexpected(RestartRefusal(
      verdict, ValidUtf8(fmt::format(format, std::forward<Args>(args)...))));
}

// For callers that treat all refusals alike.
template <typename T>
Result<T> AsResult(Planned<T> planned) {
  if (!planned) {
    return Fail(ErrorCode::kUnsupported, "{}", planned.error().reason);
  }
  return *std::move(planned);
}

// Classifies an error in reading a checkpoint or its undo log. Only bytes that
// are wrong or missing are damage; the file server may recover from the rest.
inline RestartRefusal RefusalForStoredData(Error error) {
  const bool is_damage =
      error.sys_errno == ENOENT ||
      (error.sys_errno == 0 && error.code == ErrorCode::kInvalid);
  return {is_damage ? RestartVerdict::kDamaged : RestartVerdict::kNeedsUser,
          std::move(error.message)};
}

}  // namespace ssi

#endif  // SSI_CHECKPOINT_RESTART_VERDICT_H_
