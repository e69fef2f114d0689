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
const toilHeadline = `
{ sub(/^\t/, "") }
match($0, /\[[WE]\] \[cwltool\] \[job [^]]*\] /) {
  why = substr($0, RSTART + RLENGTH)
  step = substr($0, RSTART, RLENGTH - 2)
  sub(/.*\[job (.*\.cwl\.)?/, "", step)
  sub(/\._:.*/, "", step)
  print "step " step " failed: " why printed
  exit
}
{ printed = /^(\[[0-9]+-|    |$)/ ? "" : ": " $0 }
`
