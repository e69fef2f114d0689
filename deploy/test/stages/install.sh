#!/usr/bin/env bash
# install.sh gate|all installs those of Debian's packages that the gate, or all checks, need and this machine lacks.
set -euo pipefail
if [ "$(id -u)" != 0 ]; then
	echo "these checks install packages, mount file systems and start a Docker engine: run them as root" >&2
	exit 1
fi
if ! command -v micromamba >/dev/null; then
	echo "these checks take their Pythons from conda-forge: put micromamba on the PATH (https://mamba.readthedocs.io)" >&2
	exit 1
fi

missing=()
# packages NAME... wants Debian's own build. program NAME PACKAGE... takes any that is on the PATH.
packages() {
	for package; do
		[ "$(dpkg-query -Wf '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
	done
}
program() { command -v "$1" >/dev/null || missing+=("${@:2}"); }

packages bubblewrap busybox-static ca-certificates curl git jq procps util-linux
packages python3-numpy python3-venv # what jobs find
packages flake8 jsbeautifier mypy node-typescript shellcheck
packages iproute2 iptables
program dockerd docker.io # some tests start an engine of their own, even where another one answers
program docker-compose docker-compose

if [ "$1" = all ]; then
	program gcc gcc libc6-dev # the race detector
	program kubectl kubernetes-client
	packages rpm systemd
	packages cwltool snakemake toil python-is-python3 # Snakemake calls `python`
	packages source-extractor aoflagger wsclean python3-casacore
	packages python3-aiosmtpd python3-cloudpickle python3-pip python3-setuptools python3-wheel
	packages slurmctld slurmd slurm-client slurm-wlm-basic-plugins munge sudo slurmdbd mariadb-server-core mariadb-client-core
	packages glusterfs-server squid nginx apache2-bin
	packages openmpi-bin python3-mpi4py python3-distributed
	packages podman catatonit runc charliecloud-runtime
	packages python3-gavo postgresql-15 postgresql-15-pgsphere postgresql-15-q3c # gavodachs2-server would need the system's database
	packages xrootd-server xrootd-server-plugins xrootd-scitokens-plugins
	packages chromium jupyter-notebook python3-ipykernel
	# The tests configure this issuer themselves, and its own setup fails without a database.
	echo 'glewlwyd glewlwyd/config_type select No configuration' | debconf-set-selections
	packages glewlwyd dbconfig-no-thanks
fi

if [ ${#missing[@]} -gt 0 ]; then
	echo "Installing ${missing[*]}"
	apt-get update -qq
	DEBIAN_FRONTEND=noninteractive apt-get install -qq --no-install-recommends "${missing[@]}" >/dev/null
fi
if [ "$1" = all ] && ! command -v promtool >/dev/null; then # without the daemon that its package starts
	unpacked=$(mktemp -d)
	trap 'rm -rf "$unpacked"' EXIT
	apt-get update -qq
	(cd "$unpacked" && apt-get download -qq prometheus && dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/promtool)
	install -m 755 "$unpacked/usr/bin/promtool" /usr/local/bin/promtool
fi
echo "== installation: $SECONDS s"
