#!/bin/sh
# Puts a built program and all that belongs to it below ROOT, as a package or `make install` wants it:
#   install.sh ROOT PREFIX PROGRAM [RUNNABLE]
# RUNNABLE is the same program for this machine, where PROGRAM is for another.
set -eu
root=$1 prefix=$2 program=$3 runnable=${4:-$3}
share=$root$prefix/share
mkdir -p "$root$prefix/bin" "$share/man/man1" "$share/doc/starling" "$share/starling/apparmor" "$root$prefix/lib/systemd/system" "$root$prefix/lib/sysusers.d" \
	"$share/bash-completion/completions" "$share/zsh/site-functions" "$share/zsh/vendor-completions" "$share/fish/vendor_completions.d"
install -m 755 "$program" "$root$prefix/bin/starling"
[ ! -f "$program-node" ] || install -m 755 "$program-node" "$root$prefix/bin/starling-node"
[ ! -f "$program-as-user" ] || install -D -m 755 "$program-as-user" "$root$prefix/libexec/starling-as-user"
"$runnable" manual "$share/man/man1"
"$runnable" completion bash >"$share/bash-completion/completions/starling"
"$runnable" completion zsh >"$share/zsh/site-functions/_starling"
cp "$share/zsh/site-functions/_starling" "$share/zsh/vendor-completions/" # where Debian looks
"$runnable" completion fish >"$share/fish/vendor_completions.d/starling.fish"
"$runnable" config >"$share/doc/starling/configuration.yaml"
# The manual, and the files that it leads to, where it looks for them.
tar -c --dereference --exclude='*.go' README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md LICENSE docs deploy/prometheus/prometheus.yaml deploy/prometheus/rules \
	deploy/systemd/starling-process.conf deploy/grafana deploy/keycloak deploy/proxy deploy/cluster/one.yaml deploy/kubernetes deploy/examples | tar -x --no-same-owner -C "$share/doc/starling"
for unit in starling starling-executor starling-slurm; do
	sed "s|/usr/local/bin/starling|$prefix/bin/starling|" "deploy/systemd/$unit.service" >"$root$prefix/lib/systemd/system/$unit.service"
done
cp deploy/systemd/starling.sysusers "$root$prefix/lib/sysusers.d/starling.conf"
# Not in /etc/apparmor.d: older parsers refuse them, and the machine may have its own for bwrap.
for profile in bwrap starling; do
	sed "s|/usr/local/bin/starling|$prefix/bin/starling|" "deploy/apparmor/$profile" >"$share/starling/apparmor/$profile"
done
