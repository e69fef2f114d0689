#!/usr/bin/env bash
# run.sh [--record DIRECTORY] STAGE... makes each target in turn, also after a failure, and keeps its output in bin/logs. It ends
# with the time of each stage, the ten dearest packages, and the stages that have failed.
# With --record, DIRECTORY/STAGE has the commit on which a stage has last passed, and the stage isn't repeated on that commit.
set -euo pipefail
here=$(dirname "$0") logs=bin/logs records='' commit=''
unset MAKEFLAGS MAKELEVEL # a stage is the same however this script was called

is_unchanged() { [ "$(git rev-parse HEAD)" = "$commit" ] && [ -z "$(git status --porcelain)" ]; }
if [ "$1" = --record ]; then
	records=$2 commit=$(git rev-parse HEAD)
	shift 2
	if ! is_unchanged; then
		git status --short
		echo "this checks a commit, and these changes are in none: commit them, or run one stage, as in \`make $1\`"
		exit 1
	fi >&2
	mkdir -p "$records"
fi
mkdir -p "$logs"

session=''
trap '[ -z "$session" ] || { kill -- "-$session" 2>/dev/null; wait "$session"; } || true' EXIT
trap 'exit 1' INT TERM HUP

# Linux shares the processors among sessions (sched(7), autogroup), but a service may start this script outside any autogroup.
# Each thread of the tests would then get as much time as the whole Docker engine. So each stage has a session of its own.
make_stage() {
	local status=0
	setsid --wait setpriv --pdeathsig TERM env --default-signal=INT,QUIT make "$1" TESTFLAGS="-v -count=1" >"$logs/$1.log" 2>&1 &
	session=$!
	wait "$session" || status=$?
	kill -- "-$session" 2>/dev/null || true # what it has left running would slow the next stage
	session=''
	return "$status"
}

# judge STAGE STATUS prints what a stage has to say, and fails unless it has passed.
judge() {
	if [ "$2" != 0 ]; then
		"$here/report-failure.sh" "$logs/$1.log"
		return 1
	fi
	[ "$1" != demo ] || cat "$logs/$1.log"
	"$here/check-complete.sh" "$1" "$logs/$1.log" || return 1
	if [ -n "$records" ] && ! is_unchanged; then
		echo "the checkout has changed, so this stage says nothing about $commit"
		return 1
	fi
}

summary=() failed=() ran=()
for stage; do
	if [ -n "$records" ] && [ "$(cat "$records/$stage" 2>/dev/null)" = "$commit" ]; then
		summary+=("$(printf '%-18s passed earlier' "$stage")")
		continue
	fi
	echo "== make $stage >$logs/$stage.log"
	began=$SECONDS status=0 result=passed
	make_stage "$stage" || status=$?
	if ! judge "$stage" "$status"; then
		result=FAILED
		failed+=("$stage")
	elif [ -n "$records" ]; then
		echo "$commit" >"$records/$stage"
	fi
	ran+=("$logs/$stage.log")
	summary+=("$(printf '%-18s %s %3d min %02d s' "$stage" "$result" $(((SECONDS - began) / 60)) $(((SECONDS - began) % 60)))")
	echo "${summary[-1]}"
done

if [ ${#ran[@]} -gt 0 ]; then
	echo "== the dearest packages"
	awk '/^(ok  |FAIL)\t/ && $3 ~ /^[0-9.]+s$/ { stage = FILENAME; gsub(/.*\/|\.log$/, "", stage); printf "%6.0f s  %s in %s\n", $3, $2, stage }' "${ran[@]}" |
		sort -nr | sed -n 1,10p
fi
echo "== all stages: $((SECONDS / 60)) min $((SECONDS % 60)) s"
printf '%s\n' "${summary[@]}"
if [ ${#failed[@]} -gt 0 ]; then
	echo "FAILED: ${failed[*]}"
	exit 1
fi
