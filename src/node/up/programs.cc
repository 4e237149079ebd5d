#include "node/up/programs.h"

#include <elf.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <memory>
#include <set>
#include <sstream>

#include <xxhash.h>

#include "base/files.h"
#include "base/paths.h"
#include "base/unique_fd.h"

namespace ssi::up {

namespace {

namespace fs = std::filesystem;

constexpr std::array kNames = {"ssictl", "ssid", "ssirun", "ssi-job"};
constexpr const char* kCriuDirectory = "criu";
constexpr std::size_t kLargest = std::size_t{1}
                                 << 30;  // with debug information
// This zstd level gives most of the possible gain and takes 0.1 s in total.
constexpr int kLevel = 3;

// The end of an archive. The compressed part holds a line "NAME SIZE" and the
// bytes of each program except the first, which serves as the zstd prefix for
// their common code.
struct Trailer {
  std::uint64_t first_size = 0;
  std::uint64_t packed_size = 0;
  std::uint64_t whole_size = 0;  // size after decompression
  std::array<char, 8> mark = {'s', 's', 'i', 'p', 'a', 'c', 'k', '2'};
};

// Not cryptographic: anyone who can write there can already run programs.
std::string HashOf(const std::vector<std::string_view>& texts) {
  std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state(
      XXH3_createState(), &XXH3_freeState);
  XXH3_128bits_reset(state.get());
  for (auto text : texts) {
    XXH3_128bits_update(state.get(), text.data(), text.size());
  }
  const XXH128_hash_t hash = XXH3_128bits_digest(state.get());
  return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
}

template <typename T>
std::string_view BytesOf(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// Whether an archive may hold a file of this name.
bool IsProgramName(const fs::path& name) {
  return std::ranges::contains(kNames, name) ||
         (name.parent_path() == kCriuDirectory && name.has_filename() &&
          !name.filename().native().starts_with('.'));
}

// Returns the files of the bundled CRIU, sorted.
Result<std::set<fs::path>> BundledCriuFiles(const std::string& programs) {
  std::set<fs::path> files;
  const auto directory = BundledCriuDirectory(programs);
  if (!directory) {
    return files;
  }
  std::error_code failed;
  for (fs::directory_iterator at(*directory, failed), end; !failed && at != end;
       at.increment(failed)) {
    if (IsProgramName(kCriuDirectory / at->path().filename())) {
      files.insert(at->path());
    }
  }
  if (failed) {
    return FailErrno(failed.value(), "list {}", *directory);
  }
  return files;
}

Status WriteProgram(const std::string& path, std::string_view bytes) {
  SSI_TRY(MakeMissingDirectories(fs::path(path).parent_path()));
  // Synced, because the directory is assumed complete once it is renamed.
  return WriteFileAtomically(path, bytes, 0700);
}

Result<Trailer> ReadTrailer(std::string_view parcel) {
  Trailer trailer;
  const auto mark = trailer.mark;
  if (parcel.size() > sizeof trailer) {
    std::memcpy(&trailer, parcel.end() - sizeof trailer, sizeof trailer);
  }
  if (parcel.size() <= sizeof trailer || trailer.mark != mark ||
      trailer.first_size + trailer.packed_size + sizeof trailer !=
          parcel.size() ||
      trailer.whole_size > kLargest) {
    return Fail(ErrorCode::kProtocol, "the programs arrived incomplete");
  }
  return trailer;
}

Result<std::string> Unpack(std::string_view first, std::string_view packed,
                           std::size_t size) {
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(
      ZSTD_createDCtx(), &ZSTD_freeDCtx);
  ZSTD_DCtx_refPrefix(context.get(), first.data(), first.size());
  std::string whole(size, '\0');
  std::size_t got = ZSTD_decompressDCtx(context.get(), whole.data(), size,
                                        packed.data(), packed.size());
  if (ZSTD_isError(got) != 0 || got != size) {
    return Fail(ErrorCode::kProtocol, "the programs were corrupted in transit");
  }
  return whole;
}

// Returns the program headers of the ELF file that starts with `begin`, or none
// for other file formats.
std::vector<Elf64_Phdr> SegmentsOf(std::string_view begin) {
  Elf64_Ehdr header{};
  if (begin.size() < sizeof header) {
    return {};
  }
  std::memcpy(&header, begin.data(), sizeof header);
  const std::size_t size = std::size_t{header.e_phnum} * sizeof(Elf64_Phdr);
  if (std::memcmp(header.e_ident, ELFMAG, SELFMAG) != 0 ||
      header.e_ident[EI_CLASS] != ELFCLASS64 ||
      header.e_phentsize != sizeof(Elf64_Phdr) || size == 0 ||
      header.e_phoff + size > begin.size()) {
    return {};
  }
  std::vector<Elf64_Phdr> segments(header.e_phnum);
  std::memcpy(segments.data(), begin.data() + header.e_phoff, size);
  return segments;
}

// Returns the end of an ELF file's last segment; the kernel loads nothing
// beyond it. `begin` holds the headers. Returns `size` for other file formats.
std::size_t LoadedSize(std::string_view begin, std::size_t size) {
  std::uint64_t end = 0;
  for (const auto& segment : SegmentsOf(begin)) {
    end = std::max(end, segment.p_offset + segment.p_filesz);
  }
  return end == 0 ? size : std::min<std::size_t>(end, size);
}

bool IsDynamicallyLinked(std::string_view program) {
  return std::ranges::any_of(SegmentsOf(program), [](const Elf64_Phdr& each) {
    return each.p_type == PT_INTERP;
  });
}

Result<std::string> ReadProgram(const std::string& path) {
  constexpr std::size_t kHeaders = 4096;
  SSI_ASSIGN(UniqueFd file, Open(path, O_RDONLY));
  struct stat info {};
  if (::fstat(file.get(), &info) != 0) {
    return FailErrno(errno, "stat {}", path);
  }
  const auto size = static_cast<std::size_t>(info.st_size);
  std::string bytes(std::min(kHeaders, size), '\0');
  SSI_TRY(ReadAll(file.get(), bytes.data(), bytes.size()));
  const std::size_t loaded = std::max(LoadedSize(bytes, size), bytes.size());
  const std::size_t begun = bytes.size();
  bytes.resize(loaded);
  SSI_TRY(ReadAll(file.get(), bytes.data() + begun, loaded - begun));
  if (loaded < size) {
    Elf64_Ehdr header{};
    std::memcpy(&header, bytes.data(), sizeof header);
    header.e_shoff = 0;
    header.e_shnum = 0;
    header.e_shstrndx = SHN_UNDEF;
    std::memcpy(bytes.data(), &header, sizeof header);
  }
  return bytes;
}

// Removes unfinished installs that are more than a day old.
void RemoveOldDrafts(const fs::path& directory) {
  std::error_code ignored;
  const auto old = fs::file_time_type::clock::now() - std::chrono::hours(24);
  for (const auto& entry : fs::directory_iterator(directory, ignored)) {
    if (entry.path().filename().string().starts_with("new-") &&
        entry.last_write_time(ignored) < old) {
      fs::remove_all(entry.path(), ignored);
    }
  }
}

}  // namespace

Result<Programs> Programs::Here() {
  return In(ProgramDirectory());
}

Result<Programs> Programs::In(const std::string& directory) {
  Programs programs;
  std::vector<std::string_view> texts;
  Libraries paths;
  for (const char* name : kNames) {
    const std::string path = directory + "/" + name;
    SSI_ASSIGN(std::string bytes, ReadProgram(path));
    if (IsDynamicallyLinked(bytes)) {
      SSI_ASSIGN(Libraries more, LibrariesOf(path));
      paths.merge(more);
    }
    programs.all_.push_back({name, std::move(bytes)});
  }
  for (const auto& [soname, path] : paths) {
    SSI_ASSIGN(programs.libraries_[soname], ReadProgram(path));
    texts.push_back(programs.libraries_[soname]);
  }
  SSI_ASSIGN(const auto criu_files, BundledCriuFiles(directory));
  for (const auto& file : criu_files) {
    SSI_ASSIGN(std::string bytes, ReadProgram(file));
    programs.all_.push_back(
        {kCriuDirectory / file.filename(), std::move(bytes)});
  }
  for (const auto& program : programs.all_) {
    texts.push_back(program.bytes);
  }
  programs.name_ = HashOf(texts);
  return programs;
}

Result<std::shared_ptr<const std::string>> Programs::Archive() {
  if (archive_) {
    return archive_;
  }
  std::string whole;
  for (std::size_t i = 1; i < all_.size(); ++i) {
    whole += fmt::format("{} {}\n", all_[i].name, all_[i].bytes.size());
    whole += all_[i].bytes;
  }
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> context(
      ZSTD_createCCtx(), &ZSTD_freeCCtx);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_compressionLevel, kLevel);
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_checksumFlag, 1);
  // The programs share much code, at distances beyond the default window.
  ZSTD_CCtx_setParameter(context.get(), ZSTD_c_enableLongDistanceMatching, 1);
  ZSTD_CCtx_refPrefix(context.get(), all_[0].bytes.data(),
                      all_[0].bytes.size());
  std::string packed(ZSTD_compressBound(whole.size()), '\0');
  std::size_t size = ZSTD_compress2(context.get(), packed.data(), packed.size(),
                                    whole.data(), whole.size());
  if (ZSTD_isError(size) != 0) {
    return Fail(ErrorCode::kSystem, "compress the programs: {}",
                ZSTD_getErrorName(size));
  }
  packed.resize(size);
  Trailer trailer;
  trailer.first_size = all_[0].bytes.size();
  trailer.packed_size = packed.size();
  trailer.whole_size = whole.size();
  std::string parcel = all_[0].bytes;
  parcel += packed;
  parcel += BytesOf(trailer);
  if (!libraries_.empty()) {
    parcel = WrapWithLibraries(parcel, libraries_);
  }
  archive_ = std::make_shared<const std::string>(std::move(parcel));
  return archive_;
}

Status UnpackPrograms(const std::string& from, const std::string& to) {
  const std::string first = from + "/ssictl";
  SSI_ASSIGN(std::string parcel, ReadFile(first, kLargest));
  SSI_ASSIGN(Trailer trailer, ReadTrailer(parcel));
  SSI_ASSIGN(std::string whole,
             Unpack(std::string_view(parcel).substr(0, trailer.first_size),
                    std::string_view(parcel).substr(trailer.first_size,
                                                    trailer.packed_size),
                    trailer.whole_size));
  std::string_view rest = whole;
  while (!rest.empty()) {
    auto end = rest.find('\n');
    std::istringstream line{std::string(rest.substr(0, end))};
    std::string name;
    std::size_t size = 0;
    line >> name >> size;
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (!IsProgramName(name) || size > rest.size()) {
      return Fail(ErrorCode::kProtocol,
                  "the program archive has an unknown format");
    }
    SSI_TRY(WriteProgram(from + "/" + name, rest.substr(0, size)));
    rest.remove_prefix(size);
  }
  // The running executable cannot be modified, so replace it with a new file.
  SSI_TRY(WriteProgram(first,
                       std::string_view(parcel).substr(0, trailer.first_size)));
  for (const char* link : {"/ssibatch", "/ssimon"}) {
    (void)!::symlink("ssictl", (from + link).c_str());
  }
  RemoveOldDrafts(fs::path(to).parent_path());
  if (::rename(from.c_str(), to.c_str()) != 0 && errno != EEXIST &&
      errno != ENOTEMPTY) {
    return FailErrno(errno, "rename {} to {}", from, to);
  }
  return {};
}

std::optional<std::string> LinkStablePath(const std::string& directory) {
  const fs::path name = fs::path(directory).filename();
  const fs::path all = fs::path(directory).parent_path();
  if (all.filename() != "programs" ||
      name.native().size() != HashOf({}).size()) {
    return std::nullopt;
  }
  // Hosts that share a home directory may do this concurrently.
  const fs::path link = all / "bin";
  std::error_code failed;
  if (fs::read_symlink(link, failed) != name) {
    fs::remove(link, failed);
    fs::create_symlink(name, link, failed);
  }
  return !failed || failed == std::errc::file_exists ? link.native()
                                                     : directory;
}

}  // namespace ssi::up
