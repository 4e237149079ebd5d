// Programs that are linked statically cannot load libraries: one that was made
// for another C library would crash them. OpenSSL asks for it where a machine's
// openssl.cnf names providers; it hears that there are none, and does without.
#include <dlfcn.h>
#include <netdb.h>

extern "C" {

// By --wrap: of any use of the name itself the linker warns.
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
  static char text[] = "this program loads no libraries";
  return text;
}
int dladdr(const void* /*address*/, Dl_info* /*info*/) noexcept {
  return 0;
}
// For functions of OpenSSL and Asio that nobody here calls: name_service.h
// looks up names.
hostent* gethostbyname(const char* /*name*/) {
  return nullptr;
}
int getaddrinfo(const char* /*node*/, const char* /*service*/,
                const addrinfo* /*hints*/, addrinfo** /*found*/) {
  return EAI_FAIL;
}
void freeaddrinfo(addrinfo* /*found*/) noexcept {}

}  // extern "C"
