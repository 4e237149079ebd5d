#include "process/cpu/extended_state.h"

#include <algorithm>
#include <array>
#include <cstring>

namespace ssi {

namespace {

constexpr std::size_t kHeader = 512;  // XSTATE_BV, XCOMP_BV
constexpr unsigned kFirstPart = 2;    // 0 and 1: x87 and SSE
constexpr unsigned kProtectionKeys = 9;
constexpr unsigned kTiles = 18;
// The default PKRU value (init_pkru_value, arch/x86/mm/pkeys.c), which allows
// access through key 0 only.
constexpr std::uint32_t kNoKeys = 0x5555'5554;

template <typename T>
T TakeFrom(std::span<const std::byte> bytes, std::size_t at) {
  T value{};
  std::memcpy(&value, bytes.data() + at, sizeof value);
  return value;
}
template <typename T>
void PutInto(std::span<std::byte> bytes, std::size_t at, const T& value) {
  std::memcpy(bytes.data() + at, &value, sizeof value);
}

const char* NameOf(unsigned part) {
  switch (part) {
    case 2:
      return "AVX registers";
    case 3:
    case 4:
      return "MPX registers";
    case 5:
    case 6:
    case 7:
      return "AVX-512 registers";
    case kProtectionKeys:
      return "memory protection keys";
    case 17:
    case kTiles:
      return "AMX registers";
    case 19:
      return "APX registers";
    default:
      return "extended registers";
  }
}

// Returns true if a component is in its initial state and can be dropped.
bool IsInitial(unsigned part, std::span<const std::byte> bytes) {
  if (part == kProtectionKeys && bytes.size() >= sizeof kNoKeys &&
      TakeFrom<std::uint32_t>(bytes, 0) == kNoKeys) {
    return true;
  }
  return std::ranges::all_of(
      bytes, [](std::byte byte) { return byte == std::byte{}; });
}

// Copies the components in use. PKRU gets its default value if only `to` has
// it.
Status CopyParts(std::span<const std::byte> area, const XsaveLayout& from,
                 const XsaveLayout& to, std::span<std::byte> out) {
  auto in_use = TakeFrom<std::uint64_t>(area, kHeader);
  std::uint64_t kept = in_use & 3;
  for (unsigned number = kFirstPart; number < 64; ++number) {
    if ((in_use >> number & 1) == 0) {
      continue;
    }
    const StatePart* part = from.Find(number);
    if (part == nullptr || part->offset + part->size > area.size()) {
      return Fail(ErrorCode::kProtocol, "XSAVE component {} is out of bounds",
                  number);
    }
    auto bytes = area.subspan(part->offset, part->size);
    const StatePart* there = to.Find(number);
    if (there != nullptr && there->size == part->size) {
      std::ranges::copy(bytes, out.begin() + there->offset);
      kept |= std::uint64_t{1} << number;
    } else if (!IsInitial(number, bytes)) {
      return Fail(ErrorCode::kUnsupported, "its {} are in use", NameOf(number));
    }
  }
  const StatePart* keys = to.Find(kProtectionKeys);
  if (keys != nullptr && from.Find(kProtectionKeys) == nullptr) {
    PutInto(out, keys->offset, kNoKeys);
    kept |= std::uint64_t{1} << kProtectionKeys;
  }
  PutInto(out, kHeader, kept);
  return {};
}

}  // namespace

XsaveLayout XsaveLayout::Of(const CpuTable& table) {
  constexpr std::uint32_t kLeaf = 0xd;
  XsaveLayout layout;
  for (unsigned number = kFirstPart; number < 63; ++number) {
    CpuidRow row = table.Answer(kLeaf, number);
    if ((table.xcr0 >> number & 1) != 0 && row.eax != 0) {
      layout.parts.push_back({number, row.ebx, row.eax});
    }
  }
  return layout;
}

const StatePart* XsaveLayout::Find(unsigned number) const {
  auto part = std::ranges::find(parts, number, &StatePart::number);
  return part == parts.end() ? nullptr : &*part;
}

std::size_t XsaveLayout::Size() const {
  std::size_t size = kMinXsaveSize;
  for (const auto& part : parts) {
    size = std::max<std::size_t>(size, part.offset + part.size);
  }
  return size;
}

std::uint64_t XsaveLayout::Features() const {
  std::uint64_t features = 3;
  for (const auto& part : parts) {
    features |= std::uint64_t{1} << part.number;
  }
  return features;
}

Result<std::vector<std::byte>> ConvertState(std::span<const std::byte> area,
                                            const XsaveLayout& from,
                                            const XsaveLayout& to) {
  if (area.size() < kMinXsaveSize || to.Size() > kMaxXsaveSize) {
    return Fail(ErrorCode::kProtocol, "registers of {} bytes", area.size());
  }
  std::vector<std::byte> out(to.Size());
  std::ranges::copy(area.first(kFpxSwBytesOffset), out.begin());
  PutInto(out, kFpxSwBytesOffset,
          to.Features());  // as the kernel does for debuggers
  SSI_TRY(CopyParts(area, from, to, out));
  return out;
}

bool IsFrameState(std::span<const std::byte> area) {
  if (area.size() < kMinXsaveSize + sizeof kMagicEnd) {
    return false;
  }
  auto bytes = TakeFrom<FpxSwBytes>(area, kFpxSwBytesOffset);
  return bytes.magic == kMagicBegin && bytes.size >= kMinXsaveSize &&
         bytes.extended_size <= area.size() &&
         bytes.size + sizeof kMagicEnd <= bytes.extended_size &&
         TakeFrom<std::uint32_t>(area, bytes.size) == kMagicEnd;
}

Status ConvertFrameState(std::span<std::byte> area, const XsaveLayout& from,
                         const XsaveLayout& to) {
  if (!IsFrameState(area)) {
    return Fail(ErrorCode::kProtocol, "not the registers of a signal frame");
  }
  auto bytes = TakeFrom<FpxSwBytes>(area, kFpxSwBytesOffset);
  std::size_t room = bytes.extended_size - sizeof kMagicEnd;
  auto in_use = TakeFrom<std::uint64_t>(area, kHeader);
  XsaveLayout fitting;
  for (const auto& part : to.parts) {
    // The kernel reserves space for tiles only if the thread has used them.
    bool wanted = part.number != kTiles || (in_use >> kTiles & 1) != 0;
    if (wanted && part.offset + part.size <= room) {
      fitting.parts.push_back(part);
    }
  }
  SSI_ASSIGN(auto converted,
             ConvertState(area.first(bytes.size), from, fitting));
  bytes.features = fitting.Features();
  bytes.size = static_cast<std::uint32_t>(converted.size());
  PutInto(std::span(converted), kFpxSwBytesOffset, bytes);
  std::ranges::copy(converted, area.begin());
  PutInto(area, converted.size(), kMagicEnd);
  return {};
}

}  // namespace ssi
