#!/usr/bin/env bash
# with-engine.sh COMMAND... runs a command while a Docker engine answers. If none does, it starts one, and ends it afterwards.
set -euo pipefail
engine_answers() { docker version >/dev/null 2>&1; }
if engine_answers; then
	exec "$@"
fi

work=$(mktemp -d)
finish() {
	trap '' INT TERM HUP
	[ -z "${command:-}" ] || { kill "$command" 2>/dev/null && wait "$command"; } || true
	kill "$engine" 2>/dev/null || true
	wait
	rm -rf "$work"
}
setsid dockerd --pidfile "$work/pid" >"$work/log" 2>&1 &
engine=$!
trap finish EXIT
trap 'exit 1' INT TERM HUP

until engine_answers; do
	if ! kill -0 "$engine" 2>/dev/null || ((SECONDS > 60)); then
		tail -30 "$work/log"
		echo "no Docker engine answers, and dockerd didn't start one: the tests of containers need it"
		exit 1
	fi >&2
	sleep 0.5
done

"$@" & # bash runs a trap only while it waits for a command in the background
command=$!
wait "$command"
