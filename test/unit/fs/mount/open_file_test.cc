#include "fs/mount/open_file.h"

#include <fcntl.h>

#include <catch2/catch.hpp>

namespace ssi::mfs {
namespace {

TEST_CASE("the mount caches only files that may be mapped") {
  CHECK_FALSE(MayUsePageCache({.flags = O_RDONLY}));
  CHECK_FALSE(MayUsePageCache({.flags = O_RDWR, .is_read_only = true}));
  CHECK_FALSE(MayUsePageCache({.is_empty = true, .is_read_only = true}));
  CHECK(MayUsePageCache({.is_read_only = true}));
  CHECK(MayUsePageCache({.is_empty = true, .is_open_with_cache = true}));
  CHECK(MayUsePageCache({.flags = O_RDWR, .is_wal_index = true}));

  const auto with_option = [](int flags) {
    return MayUsePageCache({.flags = flags, .mappings = SharedMappings::kAll});
  };
  CHECK(with_option(O_RDONLY));
  CHECK(with_option(O_RDWR));
  CHECK_FALSE(with_option(O_WRONLY));
  CHECK_FALSE(with_option(O_RDWR | O_APPEND));
}

}  // namespace
}  // namespace ssi::mfs
