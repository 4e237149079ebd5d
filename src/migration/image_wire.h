// Converts process images to and from protobuf (proto/image.proto), validating
// incoming ones. Used by image_stream.cc, and by the deputy and src/fs for
// single file descriptions.
#ifndef SSI_MIGRATION_IMAGE_WIRE_H_
#define SSI_MIGRATION_IMAGE_WIRE_H_

#include "base/result.h"
#include "process/image.h"
#include "proto/image.pb.h"

namespace ssi::migration {

// Increment on every change that the peer must know about.
inline constexpr std::uint32_t kImageFormat = 8;

// Bounds on a peer's image. The kernel's default limit on mappings
// (vm.max_map_count) is 65530.
inline constexpr int kMaxImageAreas = 1 << 17;
inline constexpr int kMaxImageThreads = 1 << 15;

void ToWire(const CapturedProcess& captured, wire::Image& out);
// Validates everything that later steps rely on: order, alignment and bounds of
// mappings and contents, that contents lie inside mappings, that there is a
// thread, and the sizes of registers and tables. Returns kProtocol otherwise.
// Only `contents` is set in the CapturedMemory; its other fields matter only to
// the sender.
Result<CapturedProcess> FromWire(const wire::Image& in);

void FileToWire(const MappedFile& file, wire::MappedFile& out);
MappedFile FileFromWire(const wire::MappedFile& in);

void SharedFileToWire(const SharedFile& file, wire::SharedFile& out);
Result<SharedFile> SharedFileFromWire(const wire::SharedFile& in);

}  // namespace ssi::migration

#endif  // SSI_MIGRATION_IMAGE_WIRE_H_
