#!/bin/sh
# Writes a small Debian with systemd to standard output, as a tar archive: of this machine's packages
# those that it takes, as their maintainers made them, and what dpkg knows of them. Its arguments are more packages.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
essential=$(dpkg-query -Wf '${Essential} ${Package}\n' | sed -n 's/^yes //p')
wanted=$(apt-cache depends --recurse --installed --no-recommends --no-suggests --no-conflicts --no-breaks --no-replaces --no-enhances \
	$essential apt systemd systemd-sysv dbus ca-certificates bubblewrap mawk "$@" | grep '^[a-z0-9]' | sort -u)
packages=$(dpkg-query -Wf '${db:Status-Abbrev} ${Package}\n' $wanted 2>/dev/null | sed -n 's/^ii  *//p' | sort -u)

mkdir -p "$work/own/var/lib/dpkg/info" "$work/own/etc"
dpkg-query -s $packages >"$work/own/var/lib/dpkg/status"
for package in $packages; do
	find /var/lib/dpkg/info -name "$package.*" -o -name "$package:*" | xargs -r cp -t "$work/own/var/lib/dpkg/info"
done
cp /usr/share/base-passwd/passwd.master "$work/own/etc/passwd"
cp /usr/share/base-passwd/group.master "$work/own/etc/group"
: >"$work/own/etc/machine-id"
mkdir -p "$work/own/etc/dpkg/dpkg.cfg.d"
echo force-unsafe-io >"$work/own/etc/dpkg/dpkg.cfg.d/test" # these machines live for a minute

{
	printf '%s\n' /bin /sbin /lib /lib64 /usr/local /etc/ld.so.cache
	# Packages name their files as if /bin and /lib were directories.
	dpkg-query -L $packages | grep '^/' | sed -E 's#^/(bin|sbin|lib|lib64)/#/usr/\1/#'
	find /etc/ssl/certs /etc/alternatives
	find /usr/bin /usr/sbin -lname '/etc/alternatives/*'
} | grep -Ev '^/(\.$|usr/share/(doc|man|locale|info|lintian)/|var/lib/dpkg/(info/|status)|etc/(machine-id|passwd|group|resolv.conf|hostname|hosts)$)' | sort -u >"$work/files"
# A compiler that is newer than Debian's may have pointed the link of a library at its own, which no package has.
grep -E '^/usr/lib/.*\.so\.[0-9]+$' "$work/files" | xargs realpath -m | sort -u -o "$work/files" - "$work/files"
tar -C / -c --no-recursion --ignore-failed-read -T "$work/files" -f "$work/base.tar" 2>/dev/null
(cd "$work/own" && find . -type f -printf '%P\n' | tar -rf "$work/base.tar" -T -)
cat "$work/base.tar"
