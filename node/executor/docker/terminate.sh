# Sends SIGTERM to all processes of a container together. The container's init is frozen, since it would end the
# container with the first program. This script thaws it when all programs have ended.

kill -STOP -1 || exit
kill -TERM -1
kill -CONT -1
trap '' HUP INT TERM PIPE
echo signalled

# Any thread of the init may have children.
list() {
	children=
	for file in /proc/1/task/*/children; do
		read -r more <"$file"
		children="$children $more"
	done
}

# Orphans become children of the init, and stay as zombies while it is frozen. Shells that users have opened are no
# children of it.
ended() {
	list
	before=$children
	for pid in $before; do
		for thread in /proc/"$pid"/task/*/stat; do
			read -r stat <"$thread"
			case ${stat##*) } in Z*) ;; *) return 1 ;; esac
		done
	done
	list
	[ "$before" = "$children" ]
}
until ended; do sleep 0.1 || sleep 1; done >/dev/null 2>&1
kill -CONT 1
