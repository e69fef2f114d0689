#!/bin/sh
# install.sh CACHE [NAME...] installs the programs of programs/NAME.sh, or all of them, each into CACHE/NAME.
# A program stays until its recipe changes. With LATEST=1 the versions aren't pinned, and a program stays for the day.
set -eu
cache=$1
shift
recipes=$(cd "$(dirname "$0")/programs" && pwd)
[ $# -gt 0 ] || set -- $(ls "$recipes" | sed 's/\.sh$//')

missing=
need() { command -v "$1" >/dev/null || missing="$missing
  $1: $2"; }
need /usr/bin/python3 "Debian's python3 and python3-venv, for the programs from PyPI"
need micromamba "for the programs from conda-forge"
for name; do
	! grep -qw mvn "$recipes/$name.sh" || need mvn "Debian's maven, for $name"
done
if [ -n "$missing" ]; then
	echo "Install these tools first:$missing" >&2
	exit 1
fi

# pinned NAME==VERSION... prints its arguments, without the versions if LATEST is set.
pinned() {
	for package; do
		if [ -n "${LATEST:-}" ]; then echo "${package%%==*}"; else echo "$package"; fi
	done
}

from_conda() { micromamba create --quiet --yes --prefix "$directory" --override-channels --channel conda-forge $(pinned "$@"); }

# from_pypi installs into the Python that the recipe has made, or else into a new virtual environment.
from_pypi() {
	[ -x "$directory/bin/python" ] || /usr/bin/python3 -m venv "$directory"
	"$directory/bin/python" -m pip install --quiet $(pinned "$@")
}

set -f   # extras of packages stand in brackets
umask 022 # the tests' nodes run as other users
for name; do
	directory=$cache/$name
	stamp=$(cksum <"$recipes/$name.sh")${LATEST:+ $(date +%F)}
	[ "$(cat "$directory/.installed" 2>/dev/null)" != "$stamp" ] || continue
	echo "Installing $name into $directory"
	rm -rf "$directory"
	mkdir -p "$cache"
	(. "$recipes/$name.sh")
	echo "$stamp" >"$directory/.installed"
done
