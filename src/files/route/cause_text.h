// What users are told about each reason for forwarding a file's calls.
#ifndef SSI_FILES_ROUTE_CAUSE_TEXT_H_
#define SSI_FILES_ROUTE_CAUSE_TEXT_H_

#include "files/route/file_route.h"

namespace ssi {

struct CauseText {
  const char* keyword = "";  // in JSON output; never changes
  const char* reason = "";
  const char* advice = "";
};

CauseText TextOf(SlowCause cause);

}  // namespace ssi

#endif  // SSI_FILES_ROUTE_CAUSE_TEXT_H_
