package process

import (
	"os"
	"strings"
)

// forbidden says what keeps bubblewrap or a private network from working on this machine, as far as the error and
// the kernel's settings tell, and how to allow it.
func forbidden(said error, settings string) string {
	is := func(name, value string) bool {
		text, err := os.ReadFile(settings + "/" + name)
		return err == nil && strings.TrimSpace(string(text)) == value
	}
	switch {
	case strings.Contains(said.Error(), "Function not implemented"):
		return "it needs the system call openat2, which was added in Linux 5.6, and which systemd forbids with RestrictSUIDSGID: set RestrictSUIDSGID=no in the unit"
	case is("kernel/apparmor_restrict_unprivileged_userns", "1"):
		return "AppArmor forbids it to create user namespaces, which is Ubuntu's default: install the profiles in /usr/share/starling/apparmor (see docs/configure/executors.md), or `sysctl kernel.apparmor_restrict_unprivileged_userns=0` for all programs"
	case is("kernel/unprivileged_userns_clone", "0"):
		return "the kernel forbids user namespaces: `sysctl kernel.unprivileged_userns_clone=1`"
	case is("user/max_user_namespaces", "0"):
		return "the kernel forbids user namespaces: `sysctl user.max_user_namespaces=10000`"
	}
	return "it needs user namespaces, which containers and hardened machines may forbid"
}
