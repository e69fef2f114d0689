package workflow

// startToil goes on with what an earlier attempt or run has left in the job store, $0. Toil can neither
// restart nor start with a store in which the workflow hasn't begun.
const startToil = `if [ -e "$0/files/shared/rootJobStoreID" ]; then set -- --restart "$@"; else rm -rf "$0"; fi
log=$(mktemp)
toil-cwl-runner --jobStore "$0" --logFile "$log" "$@" && exit
code=$?
awk '` + toilHeadline + `' "$log" >&2
exit $code`

// toilHeadline is a program for awk. It names the first step that failed in Toil's log, with the line
// that the step printed last. Toil's own last line is a row of equals signs.
//
// Toil 5 logs a step's output before its failure, and Toil 9 after it. Both give only a number to an inline tool in a
// scatter, so its program is named instead.
const toilHeadline = `
{ sub(/^\t/, "") }
why {
  if (/^<=========/) exit
  if (/^\[[0-9]+-/) inOutput = /Failed command standard (output|error):$/
  else if (inOutput && NF) printed = ": " $0
  next
}
match($0, /\[I\] \[cwltool\] \[job [^]]*\] [^ ]*\$ /) {
  program = substr($0, RSTART + RLENGTH)
  sub(/ .*/, "", program)
}
match($0, /\[[WE]\] \[cwltool\] \[job [^]]*\] /) {
  why = substr($0, RSTART + RLENGTH)
  step = substr($0, RSTART, RLENGTH - 2)
  sub(/.*\[job (.*\.cwl\.)?/, "", step)
  sub(/\._:.*/, "", step)
  if (step ~ /^[0-9.]+$/) step = step " of a scatter" (program ? " (" program ")" : "")
  next
}
{ printed = /^(\[[0-9]+-|    |$)/ ? "" : ": " $0 }
END { if (why) print "step " step " failed: " why printed }
`
