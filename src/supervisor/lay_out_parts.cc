// Home side of marshalling for arguments that contain pointers.
#include <algorithm>
#include <array>
#include <cstring>

#include "supervisor/ipc_args.h"
#include "supervisor/layout.h"
#include "supervisor/option_args.h"

namespace ssi::supervisor {

Status Layout::PlaceSigsetPair(std::size_t index, std::size_t entry) {
  std::array<std::uint64_t, 2> pair{};
  std::memcpy(pair.data(), BytesOf(entry).data(), sizeof(pair));
  auto set = Find(index, 1);
  if (set.has_value() != (pair[0] == kInBuffer) ||
      (!set && pair[0] != 0 && !IsBadPointer(pair[0]))) {
    return Refuse(index);
  }
  Arg plain{.kind = ArgKind::kSigsetPair};
  SSI_ASSIGN(call_.args[index], Fill(entry, sizeof(pair), kAlign, plain));
  if (set) {
    const BufferEntry& inner = request_.head.buffers[*set];
    if (inner.direction != Direction::kIn || inner.length != kSigsetSize) {
      return Refuse(index);
    }
    SSI_ASSIGN(pair[0], Fill(*set, kSigsetSize, kAlign, plain));
    std::memcpy(window_.subspan(call_.args[index] - address_).data(),
                pair.data(), sizeof(pair));
  }
  return {};
}

Status Layout::PlacePointing(std::size_t index, const Arg& arg,
                             std::size_t entry) {
  const VariablePart& more = *arg.more;
  auto bytes = BytesOf(entry);
  std::uint64_t pointer = 0;
  std::memcpy(&pointer, bytes.data() + more.pointer_at, sizeof(pointer));
  auto part = Find(index, 1);
  if (part.has_value() != (pointer == kInBuffer) ||
      (!part && pointer != 0 && !IsBadPointer(pointer))) {
    return Refuse(index);
  }
  SSI_ASSIGN(call_.args[index],
             Fill(entry, RoomFor(arg, bytes.size()), kAlign, arg));
  if (!part) {
    return {};
  }
  const BufferEntry& inner = request_.head.buffers[*part];
  if (inner.direction != more.direction || inner.length > more.limit ||
      inner.length % more.unit != 0 ||
      CountIn(more, bytes) != inner.length / more.unit) {
    return Refuse(index);
  }
  Arg plain{.kind = ArgKind::kArray, .rule = more.rule, .size = more.unit};
  SSI_ASSIGN(pointer, Fill(*part, inner.length, kAlign, plain));
  std::size_t at = call_.args[index] - address_ + more.pointer_at;
  std::memcpy(window_.subspan(at).data(), &pointer, sizeof(pointer));
  return {};
}

// sigev_value is a pointer only with SIGEV_THREAD.
Status Layout::PlaceSigevent(std::size_t index, std::size_t entry) {
  Arg plain{.kind = ArgKind::kSigevent};
  auto event = BytesOf(entry);
  SSI_ASSIGN(call_.args[index], Fill(entry, event.size(), kAlign, plain));
  if (!HasCookie(event)) {
    return {};
  }
  std::uint64_t value = 0;
  std::memcpy(&value, event.data(), sizeof(value));
  auto cookie = Find(index, 1);
  if (!cookie) {
    return IsBadPointer(value) ? Status{} : Refuse(index);
  }
  const BufferEntry& inner = request_.head.buffers[*cookie];
  if (value != kInBuffer || inner.direction != Direction::kIn ||
      inner.length != kCookieSize) {
    return Refuse(index);
  }
  SSI_ASSIGN(value, Fill(*cookie, kCookieSize, kAlign, plain));
  std::memcpy(window_.subspan(call_.args[index] - address_).data(), &value,
              sizeof(value));
  return {};
}

// Both pointers lead into one buffer: the name with its NUL, then the other
// info.
Status Layout::PlaceKdf(std::size_t index, std::size_t entry) {
  Arg plain{.kind = ArgKind::kKdf};
  KdfParams params{};
  std::memcpy(&params, BytesOf(entry).data(), sizeof(params));
  auto both = Find(index, 1);
  std::uint64_t name_size = 0;
  if (both) {
    auto bytes = BytesOf(*both);
    auto nul = std::ranges::find(bytes, std::byte{0});
    name_size = static_cast<std::uint64_t>(nul - bytes.begin()) + 1;
    if (nul == bytes.end() || bytes.size() - name_size != params.other_size ||
        params.other_size > kMaxKdfOther || name_size > kMaxKdfName) {
      return Refuse(index);
    }
  }
  bool fits = (params.name == kInBuffer && both) ||
              (params.name == 0 || IsBadPointer(params.name));
  if (!fits || (params.other != 0 && (params.other != kInBuffer || !both))) {
    return Refuse(index);
  }
  SSI_ASSIGN(call_.args[index], Fill(entry, sizeof(params), kAlign, plain));
  if (both) {
    SSI_ASSIGN(std::uint64_t at,
               Fill(*both, kMaxKdfName + kMaxKdfOther, kAlign, plain));
    params.name = params.name == 0 ? 0 : at;
    params.other = params.other == 0 ? 0 : at + name_size;
    std::memcpy(window_.subspan(call_.args[index] - address_).data(), &params,
                sizeof(params));
  }
  return {};
}

}  // namespace ssi::supervisor
