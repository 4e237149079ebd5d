// What users are told about each reason for forwarding a file's calls.
#ifndef SSI_FS_ROUTE_CAUSE_TEXT_H_
#define SSI_FS_ROUTE_CAUSE_TEXT_H_

#include "fs/route/file_route.h"

namespace ssi {

struct CauseText {
  const char* keyword = "";  // in JSON output; never changes
  const char* reason = "";
  const char* advice = "";
};

CauseText TextOf(SlowCause cause);

}  // namespace ssi

#endif  // SSI_FS_ROUTE_CAUSE_TEXT_H_
