// Templates of libraries that log_impl.cc compiles for all files.
#ifndef SSI_BASE_COMPILED_ONCE_H_
#define SSI_BASE_COMPILED_ONCE_H_

#include <fmt/format.h>

// All of fmt's formatting, which each line that logs asks for: 77 KB of code,
// two thirds of the time that a usual file takes. fmt 10 says so itself.
#if FMT_VERSION < 100000
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&,
                                                   fmt::string_view,
                                                   fmt::format_args,
                                                   fmt::detail::locale_ref);
#endif

#endif  // SSI_BASE_COMPILED_ONCE_H_
