#!/usr/bin/env bash
# explore.sh DURATION DIRECTORY tries new seeds: three quarters of the time in the simulation, the rest in all property
# tests and storms, in turn. It keeps the output of each failure in a new directory below DIRECTORY, and the simulation's
# evidence beside it.
# The time starts when the tests are built. A run that is under way at its end may finish.
set -euo pipefail
GO=${GO:-go}
if ! [[ ${1:-} =~ ^(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?$ && $# = 2 && -n $1 ]]; then
	echo "explore: want a duration such as 90s, 10m or 1h30m, and a directory" >&2
	exit 2
fi
duration=$((10#0${BASH_REMATCH[2]} * 3600 + 10#0${BASH_REMATCH[4]} * 60 + 10#0${BASH_REMATCH[6]}))
kept=$2/$(date +%Y%m%d-%H%M%S)
export SIMULATION_EVIDENCE=$kept
[[ $kept = /* ]] || SIMULATION_EVIDENCE=$PWD/$kept # tests run in their packages' directories
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
simulation=./deploy/test/simulation
batch=$((4 * $(getconf _NPROCESSORS_ONLN))) # seeds in one run: enough that cores seldom idle at its end

# Each property is "PACKAGE TEST". TestTx is a suite of properties.
mapfile -t properties < <(find . -name '*_test.go' -exec awk '
	/^func / { name = $2; sub(/\(.*/, "", name) }
	/rapid\.(Make)?Check\(|consensustest\.Seeds\(|TestTx\(|^func TestRandom(Books|Drills)\(/ {
		dir = FILENAME; sub(/\/[^\/]*$/, "", dir)
		print dir, (name ~ /^Test/ ? name : "Test.*") # any test may call a helper
	}' {} + | sort -u | shuf)

echo "building the simulation and ${#properties[@]} property tests"
for package in $(printf '%s\n' $simulation "${properties[@]% *}" | sort -u); do
	"$GO" test -trimpath -vet=off -c -o "$work/$package/test" "$package"
done

# try PACKAGE TEST FLAG... runs a test with $seed.
failures=()
try() {
	local package=$1 test=$2 settings=("RAPID_SEED=$seed" "STORM_SEED=$seed" RAPID_NOFAILFILE=1)
	shift 2
	if (cd "$package" && env "${settings[@]}" "$work/$package/test" -test.run "^$test\$" -test.timeout 15m "$@") >"$work/output" 2>&1 ||
		[ -n "$interrupted" ]; then
		return
	fi
	failures+=("$kept/${test%.*}-$seed.log")
	mkdir -p "$kept"
	echo "${settings[*]} go test $package -run '^$test\$' $*" | cat - "$work/output" >"${failures[-1]}"
	echo "FAIL after $SECONDS s: ${failures[-1]}"
	grep -a '^EVIDENCE of ' "$work/output" || true
}

interrupted='' property_runs=0 property_seconds=0 SECONDS=0
trap 'interrupted=yes' INT TERM
echo "exploring for $1"
touch "$work/simulated" "$work/judged"
while ((SECONDS < duration)) && [ -z "$interrupted" ]; do
	seed=$((1 + (RANDOM << 15 | RANDOM))) began=$SECONDS
	if ((4 * property_seconds < SECONDS)); then
		read -r package test <<<"${properties[property_runs % ${#properties[@]}]}"
		if [ "$package" = $simulation ]; then
			try "$package" "$test" -seed $seed -runs $batch
		else
			try "$package" "$test"
		fi
		property_runs=$((property_runs + 1)) property_seconds=$((property_seconds + SECONDS - began))
	else
		try $simulation TestRandomFederations -test.v -seed $seed -runs $batch
		grep -aoE 'simulated: [0-9.]+ seconds, [0-9]+ jobs, [0-9]+ faults$' "$work/output" >>"$work/simulated" || true
		grep -aoE 'judged: [0-9]+ cases, .*' "$work/output" >>"$work/judged" || true
	fi
done

echo "    cases  excusable  excused  check"
awk '{ check = $0; sub(/.*excused: /, "", check); cases[check] += $2; excusable[check] += $4; excused[check] += $6 }
	END { for (c in cases) printf "%9d  %7.1f %%  %5.1f %%  %s\n", cases[c], 100 * excusable[c] / cases[c], 100 * excused[c] / cases[c], c }' \
	"$work/judged" | sort -k2,2nr -k6
awk '{ seconds += $2; jobs += $4; faults += $6 }
	END { printf "simulation: %d runs, %.2f virtual days, %d jobs, %d faults\n", NR, seconds / 86400, jobs, faults }' "$work/simulated"
echo "properties: $property_runs runs, of ${#properties[@]} tests in turn"
printf '%s\n' "failures: ${#failures[@]}" "${failures[@]}"
[ ${#failures[@]} = 0 ] && [ -z "$interrupted" ] && [ -s "$work/simulated" ]
