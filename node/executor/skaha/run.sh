# What follows is the same for all sessions. Script sets the variables and arguments before it,
# and defines volumes. Variables that are set before the program starts begin with an underscore,
# since they would replace the image's variables of the same name.

# show NAME has a volume at its path, where the image lets its user make that. Otherwise programs
# find all volumes below the work directory.
show() {
	if [ ! -L "$1" ]; then
		rmdir "$1"
		mkdir -p "${1%/*}/"
		ln -s "$_there/work$1" "$1"
	fi 2>/dev/null
	[ "$1" -ef "$_there/work$1" ] || _root=$_there/work
}

# allowed SECONDS succeeds if the program may run for longer. While the storage fails, it may.
allowed() {
	! read -r _limit <"$_job/time" || [ "$1" -lt "$_limit" ]
} 2>/dev/null

# ration ends the program when its time is over, which may be changed. That is for when the node
# can't: it is away, or the platform doesn't listen to it any more.
ration() {
	trap '' TERM
	spent=0
	while allowed "$spent"; do
		sleep "$_pace"
		spent=$((spent + _pace))
	done
	kill -ALRM $$
	sleep $((_grace + 1))
	kill -KILL "$_all"
}

# pass sends SIGTERM to all processes together, once. They are frozen meanwhile, so that no script
# sees its command end first. What was just started is still a shell, and may miss the signal.
pass() {
	[ -n "$_child" ] && [ -z "$_passed" ] || return 0
	_passed=1
	sleep 1
	kill -STOP "$_all"
	kill -TERM "$_all"
	kill -CONT "$_all"
} 2>/dev/null

# saving succeeds while a process of the program is left. Orphans become children of this shell.
saving() {
	read -r children <"/proc/$$/task/$$/children"
	for pid in $children; do
		case $pid in "$_rationing" | "$_out" | "$_err") ;; *) return 0 ;; esac
	done
	return 1
} 2>/dev/null
# relay opens 3 and 4 for the program's output. They are pipes, since >/dev/stdout would truncate a
# file. Only the first process of a container can make sure that pipes end.
relay() {
	if [ $$ = 1 ] && [ /proc/1 -ef /proc/self ] &&
		{ command -v cat && _pipes=$(mktemp -d) && mkfifo "$_pipes/out" "$_pipes/err"; } >/dev/null 2>&1; then
		(trap '' HUP TERM USR1 USR2; exec cat <"$_pipes/out") &
		_out=$!
		(trap '' HUP TERM USR1 USR2; exec cat <"$_pipes/err" >&2) &
		_err=$!
		# A signal interrupts these calls, which wait for the readers.
		until command exec 3>"$_pipes/out"; do [ -n "$_asked" ] || exit 125; done 2>/dev/null
		until command exec 4>"$_pipes/err"; do [ -n "$_asked" ] || exit 125; done 2>/dev/null
		rm -r "$_pipes"
	else
		exec 3>&1 4>&2
	fi
}

# drain kills the processes that the program has left, and fails unless all output was copied.
drain() {
	exec 3>&- 4>&-
	kill -STOP -1
	for pid in /proc/[0-9]*; do
		case ${pid#/proc/} in 1 | "$_out" | "$_err") ;; *) kill -KILL "${pid#/proc/}" ;; esac
	done
	kill -CONT -1
	wait "$_out"
	last=$?
	wait "$_err" && [ "$last" = 0 ]
} 2>/dev/null

_code=126 _out='' _err='' _child='' _rationing='' _all='' _passed='' _asked='' _stopped='' _expired=''
trap '_asked=1 _stopped=1; [ -z "$_child" ] || { echo stopped >"$_job/ended"; pass; }' TERM
trap '_asked=1 _expired=1; pass' ALRM

# The platform tells nobody whether a lost request was heard, and may have been asked twice.
if ! mkdir "$_job/taken/by"; then
	[ -d "$_job/taken/by" ] && exit 0
	exit 125
fi
umask 022
exec >>"$_there/stdout" 2>>"$_there/stderr" </dev/null || exit 125
_root=
volumes
[ -z "$STARLING_INPUT" ] || export STARLING_INPUT="$_root/input"
[ -z "$STARLING_OUTPUT" ] || export STARLING_OUTPUT="$_root/output"
[ -z "$_mounted" ] || _start=$_root$_start

relay
echo begun >"$_job/begun"
if ! allowed 0; then # it was cancelled while it waited
	_expired=1
elif cd "$_start"; then
	"$@" <"$_input" >&3 2>&4 3>&- 4>&- &
	exec 3>&- 4>&-
	# Only for the first process of a container does -1 mean no more than the job's processes.
	if [ $$ = 1 ]; then _all=-1; else _all=$!; fi
	_child=$!
	[ -z "$_asked" ] || pass
	ration &
	_rationing=$!
	wait "$_child"
	_code=$?
	while [ -n "$_asked" ]; do # it was interrupted
		_asked=
		wait "$_child"
		last=$?
		[ "$last" = 127 ] || _code=$last # or it had ended
	done
	while [ -n "$_passed" ] && saving; do sleep 1; done
fi
trap '' TERM ALRM # a signal from now on hasn't cut the program short
[ -z "$_rationing" ] || { kill -KILL "$_rationing" && wait "$_rationing"; } 2>/dev/null # or it could kill what follows
if [ -n "$_out" ] && ! drain && [ "$_code" = 0 ]; then
	echo "starling: the program's output is incomplete" >&2
	_code=1
fi

# The node may be another user here, and has to read what this one has made, and to remove it.
me=$(id -u)
if [ "$me" = "$_owner" ]; then
	:
elif command -v find; then
	find "$_there/work" -user "$me" -type d -exec chmod a+rwx {} +
	find "$_there/work" -user "$me" -type f ! -perm -0004 -exec chmod a+r {} +
else
	chmod -R a+rwX "$_there/work"
fi >/dev/null 2>&1
{
	times
	for events in /sys/fs/cgroup/memory.events /sys/fs/cgroup/memory/memory.oom_control; do
		[ ! -r "$events" ] || while read -r what count; do
			[ "$what" != oom_kill ] || echo "killed $count"
		done <"$events"
	done
	[ -z "$_stopped" ] || echo stopped
	[ -z "$_expired" ] || echo expired
	echo "exit $_code"
} >"$_job/ended"
exit "$_code"
