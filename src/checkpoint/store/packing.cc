#include "checkpoint/store/packing.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>
#include <zstd.h>

#include <cerrno>
#include <memory>
#include <span>
#include <vector>

#include "base/unique_fd.h"
#include "checkpoint/files/copy_file.h"
#include "checkpoint/files/sparse_files.h"
#include "checkpoint/store/directories.h"
#include "fs/shared/file_hash.h"

namespace ssi::checkpoint {

namespace {

using Compressor = std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)>;
using Decompressor = std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)>;

// At most as much as `buffer` holds; 0 at the end of the file.
Result<std::size_t> ReadSome(int fd, std::span<char> buffer) {
  for (;;) {
    ssize_t n = ::read(fd, buffer.data(), buffer.size());
    if (n >= 0) {
      return static_cast<std::size_t>(n);
    }
    if (errno != EINTR) {
      return FailErrno(errno, "read");
    }
  }
}

Status Compress(int from, int to, std::uint64_t size) {
  const Compressor context(ZSTD_createCCtx(), &ZSTD_freeCCtx);
  // The fastest level: checkpoints are written often and rarely read.
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, 1);
  ZSTD_CCtx_setPledgedSrcSize(context.get(), size);
  std::vector<char> in(ZSTD_CStreamInSize());
  std::vector<char> out(ZSTD_CStreamOutSize());
  ZSTD_inBuffer input{in.data(), 0, 0};
  for (;;) {
    if (input.pos == input.size) {
      SSI_ASSIGN(input.size, ReadSome(from, in));
      input.pos = 0;
    }
    ZSTD_outBuffer output{out.data(), out.size(), 0};
    const std::size_t left =
        ZSTD_compressStream2(context.get(), &output, &input,
                             input.size == 0 ? ZSTD_e_end : ZSTD_e_continue);
    if (ZSTD_isError(left) != 0) {
      return Fail(ErrorCode::kSystem, "compress: {}", ZSTD_getErrorName(left));
    }
    SSI_TRY(WriteAll(to, out.data(), output.pos));
    if (input.size == 0 && left == 0) {
      return {};
    }
  }
}

Status Decompress(int from, int to) {
  Decompressor context(ZSTD_createDCtx(), &ZSTD_freeDCtx);
  std::vector<char> in(ZSTD_DStreamInSize());
  std::vector<char> out(ZSTD_DStreamOutSize());
  std::size_t left = 0;  // 0: a whole frame has been read
  for (;;) {
    SSI_ASSIGN(std::size_t size, ReadSome(from, in));
    if (size == 0) {
      break;
    }
    ZSTD_inBuffer input{in.data(), size, 0};
    // zstd consumes a frame's last byte only after all output has been flushed.
    while (input.pos < input.size) {
      ZSTD_outBuffer output{out.data(), out.size(), 0};
      left = ZSTD_decompressStream(context.get(), &output, &input);
      if (ZSTD_isError(left) != 0) {
        return Fail(ErrorCode::kInvalid, "unpack: {}", ZSTD_getErrorName(left));
      }
      SSI_TRY(WriteAll(to, out.data(), output.pos));
    }
  }
  return left == 0 ? Status()
                   : Fail(ErrorCode::kInvalid, "unexpected end of file");
}

Status Sync(int fd) {
  if (::fsync(fd) != 0) {
    return FailErrno(errno, "sync to disk");
  }
  return {};
}

// The file must not change afterwards.
Result<std::string> HashOfAll(int fd,
                              StoredFile::Packing packing = StoredFile::ZSTD) {
  SSI_ASSIGN(FileIdentity identity, IdentifyFile(fd));
  return HashAsStored(fd, identity.size, packing);
}

Result<std::string> PackTo(int from, std::uint64_t size,
                           const std::string& packed) {
  SSI_ASSIGN(UniqueFd to, Open(packed, O_RDWR | O_CREAT | O_EXCL, 0600));
  SSI_TRY(Compress(from, to.get(), size));
  SSI_TRY(Sync(to.get()));
  return HashOfAll(to.get());
}

}  // namespace

const StoredFile* FindStored(const Manifest& manifest, std::string_view path) {
  for (const auto& file : manifest.stored()) {
    if (file.path() == path) {
      return &file;
    }
  }
  return nullptr;
}

std::string NameOf(const StoredFile& file) {
  return file.path() + (file.packing() == StoredFile::ZSTD ? ".zst" : "");
}

Status CheckWrittenByCriu(const std::string& path) {
  struct statfs system {};
  return ::statfs(path.c_str(), &system) == 0 &&
                 system.f_type == NFS_SUPER_MAGIC
             ? SyncPath(path)
             : Status();
}

Result<StoredFile> Pack(const std::string& directory, const std::string& path,
                        StoredFile::Packing packing) {
  StoredFile file;
  file.set_path(path);
  file.set_packing(packing);
  std::string whole = directory + "/" + path;
  SSI_ASSIGN(UniqueFd from, Open(whole, O_RDONLY | O_NOFOLLOW));
  SSI_ASSIGN(FileIdentity identity, IdentifyFile(from.get()));
  file.set_size(identity.size);
  if (packing == StoredFile::PLAIN) {
    SSI_TRY(Sync(from.get()));
    struct stat info {};
    if (::fstat(from.get(), &info) == 0 &&
        HolesOf(identity.size, static_cast<std::uint64_t>(info.st_blocks)) >
            0) {
      file.set_packing(StoredFile::SPARSE);
    }
    SSI_ASSIGN(*file.mutable_sha256(), HashOfAll(from.get(), file.packing()));
    return file;
  }
  SSI_TRY(CheckWrittenByCriu(whole));
  auto hash = PackTo(from.get(), identity.size, directory + "/" + NameOf(file));
  if (!hash) {
    return std::unexpected(hash.error().WithContext(path));
  }
  file.set_sha256(*hash);
  if (::unlink(whole.c_str()) != 0) {
    return FailErrno(errno, "remove {}", whole);
  }
  return file;
}

Result<std::string> HashAsStored(int fd, std::uint64_t size,
                                 StoredFile::Packing packing) {
  return packing == StoredFile::SPARSE ? HashOfSparseFile(fd, size)
                                       : Sha256OfFile(fd, size);
}

Status Check(const std::string& directory, const StoredFile& file) {
  std::string name = directory + "/" + NameOf(file);
  auto fd = Open(name, O_RDONLY | O_NOFOLLOW);
  if (!fd) {
    return std::unexpected(fd.error());
  }
  SSI_ASSIGN(std::string hash, HashOfAll(fd->get(), file.packing()));
  return hash == file.sha256()
             ? Status()
             : Fail(ErrorCode::kInvalid, "{} is damaged", name);
}

Result<UniqueFd> UnpackToMemory(const std::string& directory,
                                const StoredFile& file) {
  SSI_ASSIGN(UniqueFd from,
             Open(directory + "/" + NameOf(file), O_RDONLY | O_NOFOLLOW));
  if (file.packing() != StoredFile::ZSTD) {
    return from;
  }
  UniqueFd out(::memfd_create("ssi-image", MFD_CLOEXEC));
  if (!out.valid()) {
    return FailErrno(errno, "memfd_create");
  }
  SSI_TRY(Decompress(from.get(), out.get()));
  return out;
}

Status Unpack(const std::string& directory, const StoredFile& file,
              const std::string& to) {
  SSI_TRY(Check(directory, file));
  std::string name = directory + "/" + NameOf(file);
  if (file.packing() != StoredFile::ZSTD) {
    SSI_TRY(CopyFile(name, to));
    return {};
  }
  SSI_ASSIGN(UniqueFd from, Open(name, O_RDONLY | O_NOFOLLOW));
  SSI_ASSIGN(UniqueFd out, Open(to, O_WRONLY | O_CREAT | O_EXCL, 0600));
  auto done = Decompress(from.get(), out.get());
  done = done ? FlushFile(out.get()) : done;
  return done ? done : std::unexpected(done.error().WithContext(name));
}

}  // namespace ssi::checkpoint
