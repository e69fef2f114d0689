# Runs the job script "$@" when the launcher has work to do while it runs, or afterwards.
# $_out and $_err name the files of --output and --error, and $_srun is the text of srun.sh.
# Each may be empty.

if [ -n "$_srun" ]; then
	_bin=$(mktemp -d) && printf %s "$_srun" >"$_bin/srun" && chmod +x "$_bin/srun" || exit
	PATH=$_bin:$PATH
fi

# The script writes to the files itself, as under Slurm, and they are copied to the session's log
# as they grow. With a pipe to tee, a process left in the background would keep the job from ending.
_open() {
	mkdir -p "${1%/*}" && true >>"$1" || exit
	$_append || true >"$1"
}
exec 3>&1 4>&2 5</dev/null 6</dev/null 7<&0
if [ -n "$_out" ]; then
	_open "$_out"
	exec 3>>"$_out" 5<"$_out"
fi
if [ -n "$_err" ] && [ "$_err" = "$_out" ]; then
	exec 4>&3
elif [ -n "$_err" ]; then
	_open "$_err"
	exec 4>>"$_err" 6<"$_err"
fi
# What the files held before isn't this job's output.
cat <&5 >/dev/null
cat <&6 >/dev/null

# A shell starts background jobs with these signals ignored.
if env --default-signal=INT,QUIT true 2>/dev/null; then
	set -- env --default-signal=INT,QUIT "$@"
fi
_stop=
trap _stop=yes TERM
"$@" <&7 >&3 2>&4 3>&- 4>&- 5<&- 6<&- 7<&- &
_job=$!
while kill -0 $_job 2>/dev/null; do
	# Some back ends signal every process, which ends the sleep; others signal only this one.
	# The script must get SIGTERM once in both cases.
	if { sleep 0.5; } 2>/dev/null && [ -n "$_stop" ]; then
		kill $_job 2>/dev/null
	elif [ -z "$_stop" ]; then
		cat <&5
		cat <&6 >&2
		continue
	fi
	break
done
trap '' TERM
wait $_job
_status=$?
cat <&5
cat <&6 >&2

# Few scripts check the status of srun, and a job without one of its steps has not completed.
if [ -n "$_srun" ] && [ -e "$_bin/srun.refused" ]; then
	cat "$_bin/srun.refused" >&2
	exit 1
fi
exit $_status
