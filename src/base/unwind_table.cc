// The startup files of a static program register its unwind information as a
// list that the first exception has to sort. That takes 8 ms in ssi, on every
// --help or bad option. With registration disabled, the unwinder uses the table
// sorted by the linker (--eh-frame-hdr), as in dynamically linked programs.
extern "C" {

// NOLINTBEGIN(bugprone-reserved-identifier, readability-identifier-naming):
// the linker's --wrap dictates these names.
void __wrap___register_frame_info(const void* /*list*/, void* /*object*/) {}
void* __wrap___deregister_frame_info(const void* /*list*/) {
  return nullptr;
}
// NOLINTEND(bugprone-reserved-identifier, readability-identifier-naming)

}  // extern "C"
