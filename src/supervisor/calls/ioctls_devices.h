// ioctl(2) rows for small devices and kernel-provided fds: input, clocks,
// random numbers, namespaces, processes and timers. Merged by ioctls.h.
#ifndef SSI_SUPERVISOR_CALLS_IOCTLS_DEVICES_H_
#define SSI_SUPERVISOR_CALLS_IOCTLS_DEVICES_H_

#include "supervisor/calls/ioctl_rows.h"

namespace ssi::supervisor::rows {

inline constexpr VariablePart kEntropy = Trailing(4, 4, 1, Direction::kIn);
inline constexpr VariablePart kInputCodes = PointedTo(8, 4, 4);
inline constexpr VariablePart kInputCodesIn =
    PointedTo(8, 4, 4, Direction::kIn);

inline constexpr IoctlRow kDeviceIoctls[] = {
    {0x5204, "RNDZAPENTCNT", kNoArg},
    {0x5206, "RNDCLEARPOOL", kNoArg},
    {0x5207, "RNDRESEEDCRNG", kNoArg},
    {0x7001, "RTC_AIE_ON", kNoArg},
    {0x7002, "RTC_AIE_OFF", kNoArg},
    {0x7003, "RTC_UIE_ON", kNoArg},
    {0x7004, "RTC_UIE_OFF", kNoArg},
    {0x7005, "RTC_PIE_ON", kNoArg},
    {0x7006, "RTC_PIE_OFF", kNoArg},
    {0x700f, "RTC_WIE_ON", kNoArg},
    {0x7010, "RTC_WIE_OFF", kNoArg},
    {0x7014, "RTC_VL_CLR", kNoArg},
    {0xb701, "NS_GET_USERNS", kNoArg},
    {0xb702, "NS_GET_PARENT", kNoArg},
    {0xb703, "NS_GET_NSTYPE", kNoArg},
    {0xb704, "NS_GET_OWNER_UID", Out(4)},
    {0xff01, "PIDFD_GET_CGROUP_NAMESPACE", kNoArg},
    {0xff02, "PIDFD_GET_IPC_NAMESPACE", kNoArg},
    {0xff03, "PIDFD_GET_MNT_NAMESPACE", kNoArg},
    {0xff04, "PIDFD_GET_NET_NAMESPACE", kNoArg},
    {0xff05, "PIDFD_GET_PID_NAMESPACE", kNoArg},
    {0xff06, "PIDFD_GET_PID_FOR_CHILDREN_NAMESPACE", kNoArg},
    {0xff07, "PIDFD_GET_TIME_NAMESPACE", kNoArg},
    {0xff08, "PIDFD_GET_TIME_FOR_CHILDREN_NAMESPACE", kNoArg},
    {0xff09, "PIDFD_GET_USER_NAMESPACE", kNoArg},
    {0xff0a, "PIDFD_GET_UTS_NAMESPACE", kNoArg},
    {0x40044581, "EVIOCRMFF", kInt32},
    {0x40044590, "EVIOCGRAB", kInt32},
    {0x40044591, "EVIOCREVOKE", kInt32},
    {0x400445a0, "EVIOCSCLOCKID", In(4)},
    {0x40045201, "RNDADDTOENTCNT", In(4)},
    {0x40084503, "EVIOCSREP", In(8)},
    {0x40084504, "EVIOCSKEYCODE", In(8)},
    {0x40085203, "RNDADDENTROPY", Tailed(8, kEntropy)},
    {0x40085400, "TFD_IOC_SET_TICKS", In(8)},
    {0x4008700c, "RTC_IRQP_SET", kInt32},
    {0x4008700e, "RTC_EPOCH_SET", kInt32},
    {0x40088a01, "EPIOCSPARAMS", In(8)},
    {0x40104593, "EVIOCSMASK", Pointing(16, kInputCodesIn)},
    {0x40247007, "RTC_ALM_SET", In(36)},
    {0x4024700a, "RTC_SET_TIME", In(36)},
    {0x40284504, "EVIOCSKEYCODE_V2", In(40)},
    {0x4028700f, "RTC_WKALM_SET", In(40)},
    {0x80016a11, "JSIOCGAXES", Out(1)},
    {0x80016a12, "JSIOCGBUTTONS", Out(1)},
    {0x80044801, "HIDIOCGRDESCSIZE", Out(4)},
    {0x80045200, "RNDGETENTCNT", Out(4)},
    {0x80045701, "WDIOC_GETSTATUS", Out(4)},
    {0x80045702, "WDIOC_GETBOOTSTATUS", Out(4)},
    {0x80045703, "WDIOC_GETTEMP", Out(4)},
    {0x80045704, "WDIOC_SETOPTIONS", In(4)},
    {0x80045705, "WDIOC_KEEPALIVE", kNoArg},
    {0x80045707, "WDIOC_GETTIMEOUT", Out(4)},
    {0x80045709, "WDIOC_GETPRETIMEOUT", Out(4)},
    {0x8004570a, "WDIOC_GETTIMELEFT", Out(4)},
    {0x80046a01, "JSIOCGVERSION", Out(4)},
    {0x80047013, "RTC_VL_READ", Out(4)},
    {0x8004b706, "NS_GET_PID_FROM_PIDNS", kInt32},
    {0x8004b707, "NS_GET_TGID_FROM_PIDNS", kInt32},
    {0x8004b708, "NS_GET_PID_IN_PIDNS", kInt32},
    {0x8004b709, "NS_GET_TGID_IN_PIDNS", kInt32},
    {0x80084803, "HIDIOCGRAWINFO", Out(8)},
    {0x8008700b, "RTC_IRQP_READ", Out(8)},
    {0x8008700d, "RTC_EPOCH_READ", Out(8)},
    {0x80088a02, "EPIOCGPARAMS", Out(8)},
    {0x8008b705, "NS_GET_MNTNS_ID", Out(8)},
    {0x8008b70d, "NS_GET_ID", Out(8)},
    {0x80104592, "EVIOCGMASK", Pointing(16, kInputCodes)},
    {0x80247008, "RTC_ALM_READ", Out(36)},
    {0x80247009, "RTC_RD_TIME", Out(36)},
    {0x80285700, "WDIOC_GETSUPPORT", Out(40)},
    {0x80287010, "RTC_WKALM_RD", Out(40)},
    {0x80406a32, "JSIOCGAXMAP", Out(64)},
    {0x84006a34, "JSIOCGBTNMAP", Out(1024)},
    {0x90044802, "HIDIOCGRDESC", MaybeOut(4100)},
    {0xc0045706, "WDIOC_SETTIMEOUT", InOut(4)},
    {0xc0045708, "WDIOC_SETPRETIMEOUT", InOut(4)},
};

// Every read request for an input device encodes its buffer size.
inline constexpr IoctlRow kIoctlFamilies[] = {
    {0x80004500, "EVIOCG*", kEncodedSize, kAnySizeAndNumber},
    {0x401845c0, "EVIOCSABS", In(24), 0xffffffc0},
    {0x80004804, "HIDIOCGRAWNAME", kEncodedSize, kAnySize},
    {0x80004805, "HIDIOCGRAWPHYS", kEncodedSize, kAnySize},
    {0x80004808, "HIDIOCGRAWUNIQ", kEncodedSize, kAnySize},
    {0xc0004806, "HIDIOCSFEATURE", kEncodedSize, kAnySize},
    {0xc0004807, "HIDIOCGFEATURE", kEncodedSize, kAnySize},
    {0xc0004809, "HIDIOCSINPUT", kEncodedSize, kAnySize},
    {0xc000480a, "HIDIOCGINPUT", kEncodedSize, kAnySize},
    {0xc000480b, "HIDIOCSOUTPUT", kEncodedSize, kAnySize},
    {0xc000480c, "HIDIOCGOUTPUT", kEncodedSize, kAnySize},
    {0x80006a13, "JSIOCGNAME", kEncodedSize, kAnySize},
    {0x8000b70a, "NS_MNT_GET_INFO", kEncodedSize, kAnySize},
    {0x8000b70b, "NS_MNT_GET_NEXT", kEncodedSize, kAnySize},
    {0x8000b70c, "NS_MNT_GET_PREV", kEncodedSize, kAnySize},
    {0xc000ff0b, "PIDFD_GET_INFO", kEncodedSize, kAnySize},
};

}  // namespace ssi::supervisor::rows

#endif  // SSI_SUPERVISOR_CALLS_IOCTLS_DEVICES_H_
