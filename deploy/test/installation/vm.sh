#!/bin/sh
# vm.sh PROGRAM runs units.sh in a virtual machine with Debian's cloud kernel, which has cgroups v2 whatever this
# machine has. It is emulated and has no network. The jobs that need Python are left to the test in a container.
set -eu
program=$(realpath "$1")
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root

kernel=$(apt-cache depends linux-image-cloud-amd64 | sed -n 's/.*Depends: //p')
(cd "$work" && apt-get download -q "$kernel" && dpkg-deb --fsys-tarfile ./*.deb | tar -x --wildcards './boot/vmlinuz*' '*/tun.ko')
mkdir "$root"
sh base.sh | tar -C "$root" -x
install -D "$program" "$root/usr/local/bin/starling"
cp units.sh ../../systemd/starling* /bin/busybox "$(find "$work" -name tun.ko)" "$root/root/"
echo '127.0.0.1 localhost' >"$root/etc/hosts"
cat >"$root/etc/systemd/system/test.service" <<END
[Unit]
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Type=oneshot
User=root
WorkingDirectory=/root
StandardOutput=tty
ExecStart=/root/busybox insmod tun.ko
ExecStart=/bin/sh -c 'sh units.sh files array image machines batch restart quota own_executor || journalctl --no-pager -n 40'
END
mkfs.ext4 -q -d "$root" "$work/disk" 100G # sparse

qemu-system-x86_64 -m 4G -smp 2 -nographic -no-reboot -nic none -kernel "$work"/boot/vmlinuz* \
	-drive "file=$work/disk,format=raw,if=none,id=disk,cache=unsafe" -device nvme,drive=disk,serial=1 \
	-append 'root=/dev/nvme0n1 rootwait rw rootflags=noinit_itable console=ttyS0 quiet panic=-1 systemd.firstboot=off systemd.unit=test.service' \
	</dev/null | tee "$work/console"
grep -q 'all jobs have run' "$work/console"
