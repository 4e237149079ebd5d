#include "process/time/cpu_offsets.h"

#include <vector>

#include "process/memory/memory.h"
#include "process/time/cpu_clocks.h"
#include "process/time/usage_calls.h"

namespace ssi {
namespace {

struct VdsoCopy {
  Vma vma;
  std::vector<std::byte> code;
};

Result<VdsoCopy> CopyVdso(HostPid living, const ProcessImage& image) {
  for (const ImageArea& area : image.areas) {
    if (area.vma.kind == Vma::Kind::kVdso) {
      VdsoCopy vdso{area.vma, std::vector<std::byte>(area.vma.size())};
      SSI_TRY(ReadMemory(living, RemoteAddr{area.vma.start}, vdso.code));
      return vdso;
    }
  }
  return Fail(ErrorCode::kUnsupported, "it has no vdso");
}

}  // namespace

Status ReadCpuOffsets(HostPid living, ProcessImage& image) {
  SSI_ASSIGN(const VdsoCopy vdso, CopyVdso(living, image));
  ReadCpuClocks(vdso.code, image);
  return {};
}

Status WriteCpuOffsets(HostPid living, const ProcessImage& image,
                       bool may_patch_libc) {
  SSI_ASSIGN(VdsoCopy vdso, CopyVdso(living, image));
  SSI_TRY(AddToCpuClocks(vdso.code, image));
  SSI_ASSIGN(auto memory, MemoryFile::Open(living));
  SSI_TRY(memory.Write(RemoteAddr{vdso.vma.start}, vdso.code));
  return may_patch_libc
             ? AddToUsageCalls(memory, image, CpuClockTableIn(vdso.vma))
             : Status();
}

}  // namespace ssi
