#!/usr/bin/env bash
# check-complete.sh STAGE LOG fails if a test has skipped itself, unless it needs ../shared, or the kernel tells too little.
set -u
stage=$1 log=$2
excuses='this machine doesn.t tell what is flushed'
[ -d ../shared ] || excuses+='|is not beside the repository'
if ! awk -v excuses="$excuses" '
	/^=== (RUN|CONT|NAME) / { test = $3; next }
	sub(/.*--- SKIP: /, "") { if (!($1 in excused)) { print "--- SKIP: " $1 reason[$1]; failed = 1 }; delete excused[$1]; next }
	$0 ~ excuses { excused[test] }
	/^    .*\.go:[0-9]+: / { reason[test] = "\n" $0 }
	END { exit failed }' "$log"; then
	echo "these tests have not run"
	exit 1
fi
if [ "$stage" = test ] && [ -d ../shared/tools/conform ] && ! grep -aqE 'conform: checked [1-9][0-9]* documents' "$log"; then
	echo "../shared is there, but nothing was checked with conform"
	exit 1
fi
