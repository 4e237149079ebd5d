// Hides nscd from a job with checkpoints. glibc would map nscd's cache, which
// only root can open, so that the job could not be saved. Without nscd it asks
// the name services itself.
#ifndef SSI_CHECKPOINT_SPACE_NSCD_H_
#define SSI_CHECKPOINT_SPACE_NSCD_H_

namespace ssi::checkpoint {

// Whether nscd runs, and this user's name resolves without it. Forks once, so
// the caller must be single-threaded.
bool ShouldHideNscd();

// Call in a new mount namespace.
bool HideNscd();

}  // namespace ssi::checkpoint

#endif  // SSI_CHECKPOINT_SPACE_NSCD_H_
