#include "process/cpu/extended_state.h"

#include <cstring>

#include <catch2/catch.hpp>

#include "unit/process/cpus.h"

namespace ssi::test {
namespace {

using Catch::Contains;

constexpr unsigned kAvx = 2;
constexpr unsigned kMask = 5;
constexpr unsigned kUpper = 6;
constexpr unsigned kHigh = 7;
constexpr unsigned kKeys = 9;
constexpr unsigned kTiles = 18;
constexpr std::uint32_t kNoKeys = 0x5555'5554;

using Cpu = CpuTable (*)();

// An area in which the parts with these numbers hold values.
class Area {
 public:
  explicit Area(Cpu cpu)
      : layout_(XsaveLayout::Of(cpu())), bytes_(layout_.Size()) {
    for (std::size_t i = 0; i < kFpxSwBytesOffset; ++i) {
      bytes_[i] = static_cast<std::byte>(i);
    }
    Use(3);
  }
  Area& With(unsigned number, std::byte value = std::byte{0x5a}) {
    const StatePart* part = layout_.Find(number);
    REQUIRE(part != nullptr);
    std::fill_n(bytes_.begin() + part->offset, part->size, value);
    Use(std::uint64_t{1} << number);
    return *this;
  }
  Area& WithKeys(std::uint32_t keys) {
    With(kKeys, std::byte{});
    std::memcpy(bytes_.data() + layout_.Find(kKeys)->offset, &keys,
                sizeof keys);
    return *this;
  }
  // As the kernel puts it onto a stack.
  [[nodiscard]] std::vector<std::byte> OnStack() const {
    auto frame = bytes_;
    FpxSwBytes bytes{kMagicBegin, static_cast<std::uint32_t>(frame.size() + 4),
                     layout_.Features(),
                     static_cast<std::uint32_t>(frame.size())};
    std::memcpy(frame.data() + kFpxSwBytesOffset, &bytes, sizeof bytes);
    frame.resize(frame.size() + 4);
    std::memcpy(frame.data() + frame.size() - 4, &kMagicEnd, 4);
    return frame;
  }
  [[nodiscard]] const std::vector<std::byte>& bytes() const { return bytes_; }

 private:
  void Use(std::uint64_t bits) {
    std::uint64_t header = 0;
    std::memcpy(&header, bytes_.data() + 512, sizeof header);
    header |= bits;
    std::memcpy(bytes_.data() + 512, &header, sizeof header);
  }
  XsaveLayout layout_;
  std::vector<std::byte> bytes_;
};

std::uint64_t InUse(std::span<const std::byte> area) {
  std::uint64_t header = 0;
  std::memcpy(&header, area.data() + 512, sizeof header);
  return header;
}

std::vector<std::byte> PartOf(std::span<const std::byte> area,
                              const XsaveLayout& layout, unsigned number) {
  const StatePart* part = layout.Find(number);
  auto bytes = area.subspan(part->offset, part->size);
  return {bytes.begin(), bytes.end()};
}

TEST_CASE("the XSAVE area has the CPU's size", "[process]") {
  CHECK(XsaveLayout::Of(OnlySse()).Size() == 576);
  CHECK(XsaveLayout::Of(WithAvx()).Size() == 832);
  CHECK(XsaveLayout::Of(WithAvx512()).Size() == 2696);
  CHECK(XsaveLayout::Of(WithoutKeys()).Size() == 2688);
  CHECK(XsaveLayout::Of(OfAmd()).Size() == 2440);
  CHECK(XsaveLayout::Of(WithAmx()).Size() == 11008);
  CHECK(XsaveLayout::Of(WithAmx()).Features() == 0x602e7);
}

TEST_CASE("registers that both CPUs have keep their values", "[process]") {
  Cpu from_cpu = GENERATE(as<Cpu>(), WithAvx512, OfAmd, WithAmx);
  Cpu to_cpu = GENERATE(as<Cpu>(), WithAvx512, OfAmd, WithAmx);
  auto from = XsaveLayout::Of(from_cpu());
  auto to = XsaveLayout::Of(to_cpu());
  Area area(from_cpu);
  area.With(kAvx, std::byte{1})
      .With(kMask, std::byte{2})
      .With(kUpper, std::byte{3})
      .With(kHigh, std::byte{4})
      .WithKeys(0x5555'5550);
  auto there = ConvertState(area.bytes(), from, to);
  REQUIRE(there);
  CHECK(there->size() == to.Size());
  CHECK(InUse(*there) == 0x2e7);
  CHECK(std::equal(there->begin(), there->begin() + kFpxSwBytesOffset,
                   area.bytes().begin()));
  for (unsigned part : {kAvx, kMask, kUpper, kHigh, kKeys}) {
    CHECK(PartOf(*there, to, part) == PartOf(area.bytes(), from, part));
  }
  auto back = ConvertState(*there, to, from);
  REQUIRE(back);
  CHECK(PartOf(*back, from, kHigh) == PartOf(area.bytes(), from, kHigh));
}

TEST_CASE("registers that a CPU lacks must not be in use", "[process]") {
  struct Case {
    Cpu from;
    unsigned part;
    Cpu to;
    const char* name;
  };
  auto [from, part, to, name] = GENERATE(values<Case>(
      {{WithAvx, kAvx, OnlySse, "AVX registers"},
       {WithAvx512, kMask, WithAvx, "AVX-512 registers"},
       {OfAmd, kHigh, WithAvx, "AVX-512 registers"},
       {WithAmx, kTiles, WithAvx512, "AMX registers"},
       {WithAvx512, kKeys, WithoutKeys, "memory protection keys"}}));
  CAPTURE(name);
  auto had = XsaveLayout::Of(from());
  auto has = XsaveLayout::Of(to());
  auto refused = ConvertState(Area(from).With(part).bytes(), had, has);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == ErrorCode::kUnsupported);
  CHECK_THAT(refused.error().message, Contains(name));
  // A CPU may call registers used that hold what they begin with.
  auto zero = Area(from).With(part, std::byte{});
  auto taken = ConvertState(zero.bytes(), had, has);
  REQUIRE(taken);
  CHECK(InUse(*taken) == 3);
}

TEST_CASE("protection keys that nobody uses come and go with the CPU",
          "[process]") {
  auto away =
      ConvertState(Area(WithAvx512).WithKeys(kNoKeys).bytes(),
                   XsaveLayout::Of(WithAvx512()), XsaveLayout::Of(WithAvx()));
  REQUIRE(away);
  CHECK(away->size() == 832);
  auto home = ConvertState(*away, XsaveLayout::Of(WithAvx()),
                           XsaveLayout::Of(WithAvx512()));
  REQUIRE(home);
  CHECK(PartOf(*home, XsaveLayout::Of(WithAvx512()), kKeys) ==
        PartOf(Area(WithAvx512).WithKeys(kNoKeys).bytes(),
               XsaveLayout::Of(WithAvx512()), kKeys));
  CHECK(InUse(*home) == 0x203);
}

TEST_CASE("an XSAVE area that does not match its layout is refused",
          "[process]") {
  Area area(WithAvx512);
  area.With(kHigh);
  CHECK_FALSE(ConvertState(area.bytes(), XsaveLayout::Of(WithAvx()),
                           XsaveLayout::Of(OfAmd())));
  auto cut = std::span(area.bytes()).first(1700);
  CHECK_FALSE(ConvertState(cut, XsaveLayout::Of(WithAvx512()),
                           XsaveLayout::Of(OfAmd())));
  CHECK_FALSE(ConvertState(cut.first(500), XsaveLayout::Of(WithAvx512()),
                           XsaveLayout::Of(OfAmd())));
}

// ---- signal frames ----------------------------------------------------------

TEST_CASE("the frame of a handler goes to another CPU and back", "[process]") {
  Cpu from_cpu = GENERATE(as<Cpu>(), WithAvx, WithoutKeys, WithAvx512, OfAmd);
  Cpu to_cpu = GENERATE(as<Cpu>(), WithAvx, WithoutKeys, WithAvx512, OfAmd);
  auto from = XsaveLayout::Of(from_cpu());
  auto to = XsaveLayout::Of(to_cpu());
  Area area(from_cpu);
  area.With(kAvx);
  auto original = area.OnStack();
  auto frame = original;
  REQUIRE(IsFrameState(frame));
  REQUIRE(ConvertFrameState(frame, from, to));
  CHECK(IsFrameState(frame));
  CHECK(frame.size() == original.size());
  CHECK(PartOf(frame, to, kAvx) == PartOf(original, from, kAvx));
  FpxSwBytes bytes;
  std::memcpy(&bytes, frame.data() + kFpxSwBytesOffset, sizeof bytes);
  CHECK(bytes.size <= to.Size());
  CHECK((bytes.features & ~to.Features()) == 0);
  REQUIRE(ConvertFrameState(frame, to, from));
  std::memcpy(&bytes, frame.data() + kFpxSwBytesOffset, sizeof bytes);
  CHECK(bytes.size == from.Size());
  CHECK(bytes.features == from.Features());
  CHECK(PartOf(frame, from, kAvx) == PartOf(original, from, kAvx));
}

TEST_CASE("a frame without room for what is in use is refused", "[process]") {
  // 2440 bytes, and the last registers would end at 2688.
  auto frame = Area(OfAmd).With(kHigh).OnStack();
  auto before = frame;
  auto refused = ConvertFrameState(frame, XsaveLayout::Of(OfAmd()),
                                   XsaveLayout::Of(WithAvx512()));
  REQUIRE_FALSE(refused);
  CHECK_THAT(refused.error().message, Contains("AVX-512 registers"));
  CHECK(frame == before);
}

TEST_CASE("an invalid signal frame is rejected", "[process]") {
  auto frame = Area(WithAvx512).OnStack();
  CHECK(IsFrameState(frame));
  CHECK_FALSE(IsFrameState(std::span(frame).first(frame.size() - 1)));
  for (std::size_t at :
       {kFpxSwBytesOffset, kFpxSwBytesOffset + 16, frame.size() - 1}) {
    auto other = frame;
    other[at] ^= std::byte{1};
    CHECK_FALSE(IsFrameState(other));
  }
}

}  // namespace
}  // namespace ssi::test
