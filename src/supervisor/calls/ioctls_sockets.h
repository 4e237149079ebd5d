// ioctl(2) rows for sockets and network interfaces (netdevice(7)). Merged into
// one table by ioctls.h.
#ifndef SSI_SUPERVISOR_CALLS_IOCTLS_SOCKETS_H_
#define SSI_SUPERVISOR_CALLS_IOCTLS_SOCKETS_H_

#include "supervisor/calls/ioctl_rows.h"

namespace ssi::supervisor::rows {

// struct ifreq.
inline constexpr Arg kAskInterface = InOut(40);
inline constexpr Arg kSetInterface = In(40);
inline constexpr VariablePart kInterfaces = PointedTo(8, 0, 4);

inline constexpr IoctlRow kSocketIoctls[] = {
    {0x07b9, "VM_SOCKETS_GET_LOCAL_CID", Out(4)},
    {0x8901, "FIOSETOWN", In(4)},
    {0x8902, "SIOCSPGRP", In(4)},
    {0x8903, "FIOGETOWN", Out(4)},
    {0x8904, "SIOCGPGRP", Out(4)},
    {0x8905, "SIOCATMARK", Out(4)},
    {0x8906, "SIOCGSTAMP_OLD", Out(16)},
    {0x8907, "SIOCGSTAMPNS_OLD", Out(16)},
    {0x8910, "SIOCGIFNAME", kAskInterface},
    {0x8912, "SIOCGIFCONF", Pointing(16, kInterfaces, Direction::kInOut)},
    {0x8913, "SIOCGIFFLAGS", kAskInterface},
    {0x8914, "SIOCSIFFLAGS", kSetInterface},
    {0x8915, "SIOCGIFADDR", kAskInterface},
    {0x8916, "SIOCSIFADDR", kSetInterface},
    {0x8917, "SIOCGIFDSTADDR", kAskInterface},
    {0x8918, "SIOCSIFDSTADDR", kSetInterface},
    {0x8919, "SIOCGIFBRDADDR", kAskInterface},
    {0x891a, "SIOCSIFBRDADDR", kSetInterface},
    {0x891b, "SIOCGIFNETMASK", kAskInterface},
    {0x891c, "SIOCSIFNETMASK", kSetInterface},
    {0x891d, "SIOCGIFMETRIC", kAskInterface},
    {0x891e, "SIOCSIFMETRIC", kSetInterface},
    {0x891f, "SIOCGIFMEM", kAskInterface},
    {0x8921, "SIOCGIFMTU", kAskInterface},
    {0x8922, "SIOCSIFMTU", kSetInterface},
    {0x8923, "SIOCSIFNAME", kSetInterface},
    {0x8924, "SIOCSIFHWADDR", kSetInterface},
    {0x8927, "SIOCGIFHWADDR", kAskInterface},
    {0x8929, "SIOCGIFSLAVE", kAskInterface},
    {0x8931, "SIOCADDMULTI", kSetInterface},
    {0x8932, "SIOCDELMULTI", kSetInterface},
    {0x8933, "SIOCGIFINDEX", kAskInterface},
    {0x8934, "SIOCSIFPFLAGS", kSetInterface},
    {0x8935, "SIOCGIFPFLAGS", kAskInterface},
    {0x8936, "SIOCDIFADDR", kSetInterface},
    {0x8937, "SIOCSIFHWBROADCAST", kSetInterface},
    {0x8938, "SIOCGIFCOUNT", kNoArg},
    {0x8942, "SIOCGIFTXQLEN", kAskInterface},
    {0x8943, "SIOCSIFTXQLEN", kSetInterface},
    {0x8947, "SIOCGMIIPHY", kAskInterface},
    {0x8948, "SIOCGMIIREG", kAskInterface},
    {0x8949, "SIOCSMIIREG", kSetInterface},
    {0x894b, "SIOCOUTQNSD", Out(4)},
    {0x894c, "SIOCGSKNS", kNoArg},
    {0x8953, "SIOCDARP", In(68)},
    {0x8954, "SIOCGARP", InOut(68)},
    {0x8955, "SIOCSARP", In(68)},
    {0x8970, "SIOCGIFMAP", kAskInterface},
    {0x8971, "SIOCSIFMAP", kSetInterface},
    {0x89a2, "SIOCBRADDIF", kSetInterface},
    {0x89a3, "SIOCBRDELIF", kSetInterface},
    {0x8b01, "SIOCGIWNAME", MaybeOut(32)},
    {0x400454ca, "TUNSETIFF", InOut(40)},
    {0x400454cb, "TUNSETPERSIST", kInt32},
    {0x400454cc, "TUNSETOWNER", kInt32},
    {0x400454ce, "TUNSETGROUP", kInt32},
    {0x400454d0, "TUNSETOFFLOAD", kInt32},
    {0x800454cf, "TUNGETFEATURES", Out(4)},
    {0x800454d2, "TUNGETIFF", Out(40)},
    {0x80108906, "SIOCGSTAMP", Out(16)},
    {0x80108907, "SIOCGSTAMPNS", Out(16)},
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_IOCTLS_SOCKETS_H_
