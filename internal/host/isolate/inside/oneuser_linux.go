package inside

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// userChanges returns the kernel's name of this architecture, and the numbers of its system calls that change a file's owner or
// a process's user: chown, setuid, setgid, setgroups and their relatives.
func userChanges() (architecture uint32, calls []uint32) {
	switch runtime.GOARCH {
	case "amd64":
		return unix.AUDIT_ARCH_X86_64, []uint32{92, 93, 94, 105, 106, 113, 114, 116, 117, 119, 260}
	case "arm64":
		return unix.AUDIT_ARCH_AARCH64, []uint32{54, 55, 143, 144, 145, 146, 147, 149, 159}
	}
	return 0, nil
}

// ignoreUserChanges makes those calls succeed without an effect, for this thread and the programs that it starts. An ordinary user's
// namespace has only one user, and an entrypoint that hands its files to another one and becomes that user would fail.
func ignoreUserChanges() error {
	architecture, calls := userChanges()
	if len(calls) == 0 {
		return nil
	}
	const load, jumpIfEqual, offsetOfCall, offsetOfArchitecture = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, 0, 4
	count := len(calls)
	filter := []unix.SockFilter{{Code: load, K: offsetOfArchitecture}, {Code: jumpIfEqual, K: architecture, Jf: uint8(count + 1)}, {Code: load, K: offsetOfCall}}
	for i, call := range calls {
		filter = append(filter, unix.SockFilter{Code: jumpIfEqual, K: call, Jt: uint8(count - i)})
	}
	const succeed = unix.SECCOMP_RET_ERRNO // with the error number 0
	filter = append(filter, unix.SockFilter{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}, unix.SockFilter{Code: unix.BPF_RET, K: succeed})
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	// Without this flag, older kernels slow down each process that has a filter.
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return errno
	}
	return nil
}

// dropCapabilities leaves an image's programs what root needs most in a container. That reaches only the user's own files.
// Every program may listen at port 80, also where the sysctl for that is read-only.
func dropCapabilities(hasImage bool) error {
	var mask uint32 = 1 << unix.CAP_NET_BIND_SERVICE
	if hasImage {
		if err := ignoreUserChanges(); err != nil {
			return err
		}
		mask |= 1<<unix.CAP_SYS_CHROOT | 1<<unix.CAP_DAC_OVERRIDE
	} else if KernelSetting("net.ipv4.ip_unprivileged_port_start") == "0" {
		mask = 0
	}
	kept := [2]unix.CapUserData{{Effective: mask, Permitted: mask, Inheritable: mask}}
	return unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &kept[0])
}
