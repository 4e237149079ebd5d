#include "migration/memory/memory_store.h"

#include <algorithm>

#include <catch2/catch.hpp>

namespace ssi::memory {
namespace {

constexpr std::uint64_t kStart = 0x7f00'0020'0000;  // of a chunk
constexpr std::uint64_t kMegabyte = std::uint64_t{1} << 20;

TEST_CASE("the latest page is kept for each process and address") {
  MemoryStore store(16 * kMegabyte);
  for (int value : {1, 2}) {
    auto room = store.Add(7, {kStart + kPageSize, 2 * kPageSize});
    REQUIRE(room);
    REQUIRE(room->size() == 2 * kPageSize);
    std::fill(room->begin(), room->end(), std::byte(value));
  }
  REQUIRE(store.AddZeros(7, {kStart + 2 * kPageSize, 2 * kPageSize}));
  const auto* chunk = store.Find(7, kStart + 5 * kPageSize);
  REQUIRE(chunk != nullptr);
  CHECK(chunk->data[kPageSize] == std::byte{2});
  CHECK(chunk->there.to_ulong() == 0b1110);
  CHECK(chunk->zeros.to_ulong() == 0b1100);
  CHECK(store.Has(7, {kStart + kPageSize, 3 * kPageSize}));
  CHECK(!store.Has(7, {kStart, 2 * kPageSize}));
  CHECK(!store.Has(7, {kStart + 3 * kPageSize, 2 * kPageSize}));
  CHECK(!store.Has(8, {kStart + kPageSize, kPageSize}));
}

TEST_CASE("pages that are forgotten are not there") {
  MemoryStore store(16 * kMegabyte);
  REQUIRE(store.Add(7, {kStart, 4 * kPageSize}));
  REQUIRE(store.Add(7, {kStart + MemoryStore::kChunk, kPageSize}));
  store.Forget(7, {kStart + 2 * kPageSize, MemoryStore::kChunk});
  CHECK(store.Has(7, {kStart, 2 * kPageSize}));
  CHECK(!store.Has(7, {kStart + 2 * kPageSize, kPageSize}));
  CHECK(store.Find(7, kStart + MemoryStore::kChunk) == nullptr);
}

TEST_CASE("no more memory is taken than was allowed") {
  const std::uint64_t size = GENERATE(kPageSize, MemoryStore::kChunk / 8);
  MemoryStore store(8 * kMegabyte);
  std::uint64_t chunks = 0;
  while (store.Add(7, {kStart + chunks * MemoryStore::kChunk, size})) {
    ++chunks;
  }
  // Of huge pages all is used at once.
  const std::uint64_t cost = size == kPageSize ? size : MemoryStore::kChunk;
  CHECK(chunks <= 8 * kMegabyte / cost);
  CHECK(chunks >= 8 * kMegabyte / cost * 3 / 4);
  // What was dropped can be used again.
  store.Forget(7, {kStart, (chunks + 1) * MemoryStore::kChunk});
  CHECK(store.Add(7, {kStart, size}));
}

TEST_CASE("pages of zeros cannot take all memory") {
  MemoryStore store(kMegabyte);
  std::uint64_t chunks = 0;
  while (
      chunks < kMegabyte &&
      store.AddZeros(7, {kStart + chunks * MemoryStore::kChunk, kPageSize})) {
    ++chunks;
  }
  CHECK(chunks < kMegabyte / 100);
}

}  // namespace
}  // namespace ssi::memory
