// Exit statuses that ssirun returns when it has none from its command. Used by
// the front end, the home supervisor and batch mode.
#ifndef SSI_BASE_EXIT_STATUS_H_
#define SSI_BASE_EXIT_STATUS_H_

namespace ssi {

// The values are those of env(1) and nohup(1).
inline constexpr int kOwnFailure = 125;
inline constexpr int kCannotExecute = 126;
inline constexpr int kNotFound = 127;

}  // namespace ssi

#endif  // SSI_BASE_EXIT_STATUS_H_
