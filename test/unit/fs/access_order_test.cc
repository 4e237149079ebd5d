// Tests when AccessOrder demands a fence, and what it shows to the fast path.
#include "fs/order/access_order.h"

#include <catch2/catch.hpp>

#include "fs/order/channels.h"

namespace ssi {
namespace {

constexpr AccessEffects kCachedRead{.reads_cache = true};
constexpr AccessEffects kAcquire{.acquires = true};
constexpr AccessEffects kRelease{.releases = true};
constexpr auto kCurrent = AccessOrder::Cache::kCurrent;

TEST_CASE("order: only a release waits for write-behind") {
  AccessOrder order;
  CHECK_FALSE(order.NeedsFence(kRelease));
  order.OnWriteBehind();
  CHECK_FALSE(order.NeedsFence(kCachedRead | kAcquire));
  const auto fence = order.BeginFence();
  CHECK(order.NeedsFence(kRelease));
  order.EndFence(fence, kCurrent);
  CHECK_FALSE(order.NeedsFence(kRelease));
}

TEST_CASE("order: only a cached read waits after an acquire") {
  AccessOrder order;
  CHECK_FALSE(order.NeedsFence(kCachedRead));
  order.OnAcquired();
  CHECK_FALSE(order.NeedsFence(kRelease | kAcquire));
  order.EndFence(order.BeginFence(), AccessOrder::Cache::kStale);
  CHECK(order.NeedsFence(kCachedRead));
  order.EndFence(order.BeginFence(), kCurrent);
  CHECK_FALSE(order.NeedsFence(kCachedRead));
}

TEST_CASE("order: a fence does not cover what other threads do meanwhile") {
  AccessOrder order;
  OrderState page{};
  order.MirrorTo(page);
  CHECK(page.may_release);
  const auto fence = order.BeginFence();
  order.OnWriteBehind();
  ++page.acquires;
  order.EndFence(fence, kCurrent);
  CHECK(order.NeedsFence(kRelease));
  CHECK(order.NeedsFence(kCachedRead));
  CHECK_FALSE(page.may_release);
  order.EndFence(order.BeginFence(), kCurrent);
  CHECK(page.may_release);
  CHECK(page.acquires == page.fenced_acquires);
}

TEST_CASE("order: untrapped acquires need one more fence when they end") {
  AccessOrder order;
  order.SetUntrapped(kAcquire);
  OrderState page{};
  order.MirrorTo(page);
  order.EndFence(order.BeginFence(), kCurrent);
  CHECK(order.NeedsFence(kCachedRead));
  CHECK_FALSE(page.may_read_cache);
  order.SetUntrapped({});
  CHECK(order.NeedsFence(kCachedRead));
  order.EndFence(order.BeginFence(), kCurrent);
  CHECK_FALSE(order.NeedsFence(kCachedRead));
  CHECK(page.may_read_cache);
}

TEST_CASE("order: the innermost directory decides what is a channel") {
  const SharedDirectories directories = {
      {.path = "/lustre"},
      {.path = "/lustre/conda", .is_static = true},
      {.path = "/nfs", .shows_late = true}};
  CHECK(IsInChannel(directories, "/lustre/condas"));
  CHECK_FALSE(IsInChannel(directories, "/lustre/conda/bin"));
  CHECK_FALSE(IsInChannel(directories, "/nfs/data"));
  CHECK_FALSE(IsInChannel(directories, "/home/data"));
}

}  // namespace
}  // namespace ssi
