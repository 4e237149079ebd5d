// The environment variables by which ssirun configures the preloaded library.
#ifndef SSI_JOB_WIDE_VARIABLES_H_
#define SSI_JOB_WIDE_VARIABLES_H_

namespace ssi::wide {

inline constexpr const char* kWidthVariable = "SSI_WIDE";
inline constexpr const char* kCpusVariable = "SSI_WIDE_CPUS";
// "top", "recipe" or "task"; see Role in preload/settings.h.
inline constexpr const char* kRoleVariable = "SSI_WIDE_ROLE";
// The library's entry in LD_PRELOAD.
inline constexpr const char* kLibraryVariable = "SSI_WIDE_LIBRARY";
// The variables whose counts ssirun has chosen, separated by commas.
inline constexpr const char* kDefaultsVariable = "SSI_WIDE_DEFAULTS";

// AddressSanitizer otherwise refuses to run behind a preloaded library.
inline constexpr const char* kAsanOption = "verify_asan_link_order=0";

}  // namespace ssi::wide

#endif  // SSI_JOB_WIDE_VARIABLES_H_
