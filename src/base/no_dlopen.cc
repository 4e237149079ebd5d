// Stubs that disable dynamic loading. A library built for another C library
// would crash a statically linked program. OpenSSL tries to load the providers
// named in the machine's openssl.cnf; it continues without them when that
// fails.
#include <dlfcn.h>
#include <netdb.h>

extern "C" {

// Uses --wrap because the linker warns about any reference to dlopen itself.
// NOLINTNEXTLINE(bugprone-reserved-identifier, readability-identifier-naming)
void* __wrap_dlopen(const char* /*file*/, int /*mode*/) noexcept {
  return nullptr;
}
void* dlsym(void* /*handle*/, const char* /*name*/) noexcept {
  return nullptr;
}
int dlclose(void* /*handle*/) noexcept {
  return -1;
}
char* dlerror() noexcept {
  static char text[] = "dynamic loading is not supported";
  return text;
}
int dladdr(const void* /*address*/, Dl_info* /*info*/) noexcept {
  return 0;
}
// Referenced only by OpenSSL and Asio functions that ssi never calls. Names are
// resolved by name_service.h.
hostent* gethostbyname(const char* /*name*/) {
  return nullptr;
}
int getaddrinfo(const char* /*node*/, const char* /*service*/,
                const addrinfo* /*hints*/, addrinfo** /*found*/) {
  return EAI_FAIL;
}
void freeaddrinfo(addrinfo* /*found*/) noexcept {}

}  // extern "C"
