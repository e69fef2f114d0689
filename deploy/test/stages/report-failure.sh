#!/usr/bin/env bash
# report-failure.sh LOG prints the parts of a failed stage's output that say why.
set -u
if ! grep -aE '^(FAIL|panic:)|--- FAIL|WARNING: DATA RACE|^the tests in containers:' "$1"; then
	tail -100 "$1"
	exit
fi
# What the failed tests said, before what their nodes have logged.
grep -aE -A14 'Error Trace:|waited in vain|TempDir RemoveAll|^# starling|^the tests in containers:' "$1" | cut -c1-1200 | head -150
sed -n '/^WARNING: DATA RACE/,/^=====/p' "$1" | head -400 # both sides of a race
# The simulation bounds its stories itself. They come last, once.
evidence='/^EVIDENCE of /,/^END OF EVIDENCE$/'
sed "${evidence}d" "$1" | grep -a -B60 -A20 -m5 -E "^ *--- FAIL|^panic:|WARNING: DATA RACE" | tail -600
sed -n "${evidence}p" "$1"
