#!/usr/bin/env bash
# check-complete.sh STAGE LOG fails if a test has skipped itself, unless it needs ../shared, or the kernel tells too little.
set -u
stage=$1 log=$2
excused=$(grep -ac "this machine doesn't tell what is flushed" "$log")
[ -d ../shared ] || excused=$((excused + $(grep -ac 'is not beside the repository' "$log")))
if [ "$(grep -ac '^ *--- SKIP' "$log")" -gt "$excused" ]; then
	grep -a -B3 -e '^ *--- SKIP' "$log"
	echo "these tests have not run"
	exit 1
fi
if [ "$stage" = test ] && [ -d ../shared/tools/conform ] && ! grep -aqE 'conform: checked [1-9][0-9]* documents' "$log"; then
	echo "../shared is there, but nothing was checked with conform"
	exit 1
fi
