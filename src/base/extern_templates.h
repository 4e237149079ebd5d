// Extern declarations of library templates that log_impl.cc instantiates once
// for all translation units. Included by precompiled.h.
#ifndef SSI_BASE_EXTERN_TEMPLATES_H_
#define SSI_BASE_EXTERN_TEMPLATES_H_

#include <fmt/format.h>

// fmt's formatting core, which every log statement instantiates: 77 KB of code
// and two thirds of a typical file's compile time. fmt 10 has this declaration
// itself.
#if FMT_VERSION < 100000
extern template void fmt::detail::vformat_to<char>(fmt::detail::buffer<char>&,
                                                   fmt::string_view,
                                                   fmt::format_args,
                                                   fmt::detail::locale_ref);
#endif

#endif  // SSI_BASE_EXTERN_TEMPLATES_H_
