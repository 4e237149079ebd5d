#include "proto/preamble.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/strings.h"

namespace ssi::proto {

namespace {

// Neither text nor a TLS record (which starts with 0x16). Any newline
// conversion corrupts it.
constexpr std::array<unsigned char, kMagicSize> kMagic = {
    0xf5, 's', 's', 'i', '\r', '\n', 0x1a, 0x01};

struct PreambleLayout {
  std::array<unsigned char, kMagicSize> magic;
  std::uint16_t version;
  std::uint16_t version_again;
  std::uint16_t purpose;
  std::uint16_t zero;
  SessionId session;
  std::uint64_t number;
  std::array<unsigned char, 8> reserved;
};
static_assert(sizeof(PreambleLayout) == kPreambleSize);

struct AnswerLayout {
  std::array<unsigned char, kMagicSize> magic;
  std::uint16_t verdict;
  std::uint16_t version;
  std::uint16_t version_again;
  std::uint16_t zero;
};
static_assert(sizeof(AnswerLayout) == kAnswerSize);
static_assert(std::endian::native == std::endian::little);

template <typename Layout>
Result<Layout> Overlay(std::span<const std::byte> bytes, const char* what) {
  Layout layout{};
  if (bytes.size() != sizeof layout) {
    return Fail(ErrorCode::kProtocol, "{} of {} bytes instead of {}", what,
                bytes.size(), sizeof layout);
  }
  std::memcpy(&layout, bytes.data(), sizeof layout);
  if (layout.magic != kMagic) {
    return Fail(ErrorCode::kProtocol, "the peer does not speak ssi");
  }
  return layout;
}

template <typename Layout>
std::array<std::byte, sizeof(Layout)> BytesOf(const Layout& layout) {
  return std::bit_cast<std::array<std::byte, sizeof(Layout)>>(layout);
}

}  // namespace

std::array<std::byte, kPreambleSize> EncodePreamble(const Preamble& preamble) {
  PreambleLayout layout{};
  layout.magic = kMagic;
  layout.version = layout.version_again = preamble.version;
  layout.purpose = static_cast<std::uint16_t>(preamble.purpose);
  layout.session = preamble.session;
  layout.number = preamble.number;
  return BytesOf(layout);
}

std::array<std::byte, kAnswerSize> EncodeAnswer(const Answer& answer) {
  AnswerLayout layout{};
  layout.magic = kMagic;
  layout.verdict = static_cast<std::uint16_t>(answer.verdict);
  layout.version = layout.version_again = answer.version;
  return BytesOf(layout);
}

Result<Preamble> DecodePreamble(std::span<const std::byte> bytes) {
  SSI_ASSIGN(auto layout, Overlay<PreambleLayout>(bytes, "preamble"));
  Preamble preamble{layout.version, static_cast<Purpose>(layout.purpose),
                    layout.session, layout.number};
  // A later protocol may redefine the other fields.
  if (layout.version > kVersion) {
    return preamble;
  }
  if (layout.purpose < static_cast<std::uint16_t>(Purpose::kPeer) ||
      layout.purpose > static_cast<std::uint16_t>(Purpose::kImage)) {
    return Fail(ErrorCode::kProtocol, "preamble with purpose {}",
                layout.purpose);
  }
  if (layout.zero != 0 || layout.reserved != decltype(layout.reserved){}) {
    return Fail(ErrorCode::kProtocol, "preamble with unknown contents");
  }
  return preamble;
}

Result<Answer> DecodeAnswer(std::span<const std::byte> bytes) {
  SSI_ASSIGN(auto layout, Overlay<AnswerLayout>(bytes, "answer"));
  if (layout.verdict > static_cast<std::uint16_t>(Verdict::kBusy) ||
      layout.zero != 0) {
    return Fail(ErrorCode::kProtocol, "answer with verdict {}", layout.verdict);
  }
  return Answer{static_cast<Verdict>(layout.verdict), layout.version};
}

bool MatchesMagicPrefix(std::span<const std::byte> first_bytes) {
  auto magic = std::as_bytes(std::span(kMagic));
  std::size_t n = std::min(first_bytes.size(), magic.size());
  return std::ranges::equal(first_bytes.first(n), magic.first(n));
}

Status CheckVersion(std::uint16_t mine, std::uint16_t theirs) {
  return mine == theirs
             ? Status()
             : Fail(ErrorCode::kUnsupported,
                    "the peer speaks protocol version {}, this node version "
                    "{}: install the same release of ssi on both",
                    theirs, mine);
}

Status CheckAnswer(const Preamble& mine, const Answer& answer) {
  switch (answer.verdict) {
    case Verdict::kOk:
      break;
    case Verdict::kWrongVersion:
      SSI_TRY(CheckVersion(mine.version, answer.version));
      return Fail(ErrorCode::kUnsupported,
                  "the peer refuses protocol version {}", mine.version);
    case Verdict::kUnknownSession:
      return Fail(ErrorCode::kDenied, "the peer does not know this session");
    case Verdict::kBusy:
      return Fail(ErrorCode::kRetry, "the peer is busy");
  }
  return CheckVersion(mine.version, answer.version);
}

std::string TlsIdentity(const Preamble& preamble) {
  return fmt::format("ssi{} {}", preamble.version,
                     ToHex(EncodePreamble(preamble)));
}

}  // namespace ssi::proto
