# srun parses its options, waits for cores, and starts itself again for each task. $_valued and $_switches list the
# options. Variables begin with _, since an assignment to one that the user has exported would reach the tasks.

_dir=${0%/*} _machines=${STARLING_MACHINES:-1} _cores=${STARLING_CORES:-1} _hosts=${STARLING_HOSTS:-$SLURMD_NODENAME}
_ifs=$IFS

refuse() {
	echo "srun: $1" | tee -a "$_dir/srun.refused" >&2
	exit 1
}

# identify PID sets $_id to PID.START, which no later process has. It fails if the process has ended.
identify() {
	{ read -r _stat <"/proc/$1/stat"; } 2>/dev/null || return
	set -- "$1" ${_stat##*) }
	_id=$1.${21}
	[ "$2" != Z ]
}

lives() { identify "${1%.*}" && [ "$_id" = "$1" ]; }

# held FILE succeeds if the process that is named in the file lives.
held() { [ -e "$1" ] && read -r _owner <"$1" && lives "$_owner"; }

# signal NAME [STEP] signals the tasks on this machine.
signal() {
	[ ! -e "$_dir/tasks" ] || while read -r _task _step; do
		if [ "${2:-$_step}" = "$_step" ] && lives "$_task"; then kill "-$1" "${_task%.*}"; fi
	done <"$_dir/tasks"
}

# expand PATTERN sets $_file to the name of a task's output file.
expand() {
	_file= _rest=$1
	while [ "${_rest#*%}" != "$_rest" ]; do
		_file=$_file${_rest%%\%*} _rest=${_rest#*%}
		_width=${_rest%%[!0-9]*}
		_rest=${_rest#"$_width"} _number= _text=
		case $_rest in
		A*) _number=${SLURM_ARRAY_JOB_ID:-$SLURM_JOB_ID} ;;
		a*) _number=${SLURM_ARRAY_TASK_ID:-4294967294} ;;
		J*) _number=$SLURM_JOB_ID _text=.$SLURM_STEP_ID ;;
		j*) _number=$SLURM_JOB_ID ;;
		n*) _number=$SLURM_NODEID ;;
		s*) _number=$SLURM_STEP_ID ;;
		t*) _number=$SLURM_PROCID ;;
		N*) _text=$SLURMD_NODENAME ;;
		u*) _text=$USER ;;
		x*) _text=$SLURM_JOB_NAME ;;
		%*) _text=% ;;
		*) _text=%$_width${_rest%"${_rest#?}"} ;;
		esac
		_file=$_file${_number:+$(printf "%0${_width}d" "$_number")}$_text _rest=${_rest#?}
	done
	_file=$_file$_rest
	[ "$_file" != none ] || _file=/dev/null
}

# label outlives SIGTERM, so that a task can still print while it saves its state.
label() {
	trap '' TERM
	_last=$((SLURM_NTASKS - 1))
	while IFS= read -r _line || [ -n "$_line" ]; do printf "%${#_last}d: %s\n" "$SLURM_PROCID" "$_line"; done
}

# task OUTPUT ERROR LABEL COMMAND... becomes one task.
task() {
	_rank=${_rank:-${OMPI_COMM_WORLD_RANK:-$PMI_RANK}} _local=${_local:-${OMPI_COMM_WORLD_LOCAL_RANK:-$MPI_LOCALRANKID}}
	export SLURM_PROCID="$_rank" SLURM_LOCALID="$_local" SLURMD_NODENAME="${STARLING_HOSTNAME:-$SLURMD_NODENAME}"
	unset _rank _local
	export SLURM_NODEID=0
	IFS=,
	for _host in $SLURM_STEP_NODELIST; do
		[ "$_host" != "$SLURMD_NODENAME" ] || break
		SLURM_NODEID=$((SLURM_NODEID + 1))
	done
	IFS=$_ifs
	[ -z "$1" ] || { expand "$1"; exec >>"$_file" 2>&1; }
	[ -z "$2" ] || { expand "$2"; exec 2>>"$_file"; }
	_label=$3
	shift 3
	[ -n "$_label" ] || become "$@"
	trap : TERM
	{ _status=$({ { { trap : TERM; "$0" --as become "$@"; echo $? >&4; } | label >&3; } 2>&1 | label >&2; } 4>&1); } 3>&1
	exit "${_status:-143}"
}

become() {
	identify $$
	echo "$_id $SLURM_STEP_ID" >>"$_dir/tasks"
	[ ! -e "$_dir/aborted.$SLURM_STEP_ID" ] || exit 143
	# As in Slurm, a program in the current directory needs no ./
	if ! command -v "$1" >/dev/null && [ -x "$1" ]; then
		_program=./$1
		shift
		exec "$_program" "$@"
	fi
	exec "$@"
}

number() { case $_value in '' | 0* | *[!0-9]*) refuse "--$_name needs a positive number, not '$_value'" ;; esac }

mebibytes() {
	_number=${_value%%[!0-9]*}
	case $_value in *[Kk]*) _value=$((_number / 1024)) ;; *[Gg]*) _value=$((_number * 1024)) ;; *) _value=$((_number)) ;; esac
}

# option acts on the option $_name, with $_value.
option() {
	case $_name in
	ntasks) number; _tasks=$_value ;;
	nodes) _value=${_value%-*}; number; _nodes=$_value ;;
	*tasks-per-node) number; _each=$_value ;;
	cpus-per-task) number; export SLURM_CPUS_PER_TASK="$_value" ;;
	mem) mebibytes; _memory=$_value ;;
	mem-per-cpu) mebibytes; _cpu_memory=$_value ;;
	nodelist) _wanted=$_value ;;
	chdir) cd "$_value" || refuse "there is no directory $_value" ;;
	output) _out=$_value ;;
	error) _err=$_value ;;
	open-mode) _mode=$_value ;;
	label) _label=yes ;;
	mpi) _mpi=$_value ;;
	kill-on-bad-exit) _kill=${_value:-1} ;;
	overlap) _overlap=yes ;;
	distribution) case $_machines:$_value in 1:* | "$_machines":block* | "$_machines":\**) ;; *) refuse "tasks are distributed over nodes in blocks; remove --distribution" ;; esac ;;
	export)
		case $_value, in [Aa][Ll][Ll],*) ;; *) refuse "--export must begin with ALL; for an empty environment use env -i" ;; esac
		IFS=,
		for _entry in $_value; do case $_entry in *=*) export "$_entry" ;; esac done
		IFS=$_ifs
		;;
	esac
}

# lookup OPTION... sets $_name to the long name of $_written, if that is among the options.
lookup() {
	for _entry; do
		_name=${_entry%/*}
		case $_written in "--$_name" | "-${_entry#*/}") return ;; esac
	done
	false
}

# size works out the step's numbers of tasks and nodes. As in Slurm, the job's number of tasks holds unless the step
# has its own, or has its own number of nodes and there is a number of tasks per node.
size() {
	_listed=
	IFS=,
	for _host in $_wanted; do
		case ,$_hosts, in *",$_host,"*) ;; *) refuse "$_host is none of the job's nodes: $_hosts" ;; esac
		case $_listed, in *",$_host,"*) ;; *) _listed=$_listed,$_host ;; esac
	done
	set -- ${_listed#,}
	IFS=$_ifs _listed=$#
	_count=${_each:-$SLURM_NTASKS_PER_NODE}
	[ -n "$_nodes" ] && [ -n "$_count" ] || : "${_tasks:=$SLURM_NTASKS}"
	: "${_nodes:=$_machines}" "${_tasks:=$((${_count:-1} * _nodes))}"
	[ "$_nodes" -le "$_machines" ] || refuse "the step needs $_nodes nodes, and can have $_machines"
	[ "$_nodes" -le "$_tasks" ] || _nodes=$_tasks
	[ "$_tasks" -le $((${_each:-$_tasks} * _nodes)) ] ||
		echo "srun: --ntasks-per-node is ignored, since the step has $_tasks tasks on $_nodes nodes; set --ntasks too" >&2
}

# room succeeds if machine $_node has free cores for $_count tasks, and lists them in $_free. A step's memory counts
# as that share of the cores. One that needs more than there are gets all.
room() {
	_need=$((_count * ${SLURM_CPUS_PER_TASK:-1})) _all=$((${STARLING_MEMORY_GIB:-1} * 1024)) _free= _core=0
	_share=$((((_memory + _cpu_memory * _need) * _cores + _all - 1) / _all))
	_need=$((_share > _need ? _share : _need))
	_need=$((_need > _cores ? _cores : _need))
	while [ $_need -gt 0 ] && [ $_core -lt "$_cores" ]; do
		held "$_dir/core.$_node.$_core" || _free="$_free core.$_node.$_core" _need=$((_need - 1))
		_core=$((_core + 1))
	done
	[ $_need = 0 ]
}

# place succeeds if enough machines have room. It sets $_placed to their MACHINE:TASKS. Consecutive tasks share one.
# The step has the nodes of --nodelist, and as many others as it needs.
place() {
	_placed= _claims= _names= _node=-1 _taken=0 _rest=$_hosts, _others=$((_nodes - _listed))
	while [ -n "$_rest" ] && [ $_taken -lt "$_nodes" ]; do
		_host=${_rest%%,*} _rest=${_rest#*,} _node=$((_node + 1)) _count=$(((_tasks + _nodes - 1 - _taken) / _nodes))
		case ,$_wanted, in *",$_host,"*) _other=0 ;; *) _other=1; [ $_others -gt 0 ] || continue ;; esac
		[ -n "$_overlap" ] || room || continue
		_others=$((_others - _other))
		_placed=${_placed:+$_placed,}$_node:$_count _names=${_names:+$_names,}$_host _claims="$_claims $_free" _taken=$((_taken + 1))
	done
	[ $_taken = "$_nodes" ]
}

# claim waits for cores, which are ours until this process ends. Only the step that is next looks for them.
claim() {
	_pause=0
	set -C
	until { echo "$_me" >"$_dir/next"; } 2>/dev/null; do
		# The file is read twice, since its owner may just have passed it on and ended.
		if { read -r _was <"$_dir/next" && ! lives "$_was" && read -r _is <"$_dir/next"; } 2>/dev/null && [ "$_is" = "$_was" ]; then
			rm -f "$_dir/next"
		fi
		_pause=$((_pause < 9 ? _pause + 1 : 9))
		sleep 0.$_pause || exit
	done
	set +C
	place || echo "srun: this step waits until others leave it room; --overlap would start it at once" >&2
	until place; do sleep 0.1 || exit; done
	for _core in $_claims; do echo "$_me" >"$_dir/$_core"; done
	rm -f "$_dir/next"
}

# empty truncates the step's output files, to which all its tasks then append.
empty() (
	SLURM_PROCID=0 SLURM_NODEID=0 IFS=,
	for SLURMD_NODENAME in $_names; do
		_end=$((SLURM_PROCID + (_tasks + _nodes - 1 - SLURM_NODEID) / _nodes))
		while [ $SLURM_PROCID -lt $_end ]; do
			for _pattern in "$_out" "$_err"; do
				expand "$_pattern"
				[ ! -f "$_file" ] || true >"$_file"
			done
			SLURM_PROCID=$((SLURM_PROCID + 1))
		done
		SLURM_NODEID=$((SLURM_NODEID + 1))
	done
)

# abort asks the step's tasks to end, once.
abort() { ! mkdir "$_dir/aborted.$SLURM_STEP_ID" 2>/dev/null || signal TERM "$SLURM_STEP_ID"; }

# together runs all tasks here, and exits with their highest status.
together() {
	trap : TERM
	_pids= _rank=0 _worst=0
	while [ $_rank -lt "$_tasks" ]; do
		(
			trap '_kill=' TERM
			_rank=$_rank _local=$_rank "$0" --as task "$@" <&3 3<&- && exit
			_status=$?
			[ "$_kill" != 1 ] || abort
			exit $_status
		) &
		_pids="$_pids $!" _rank=$((_rank + 1))
		exec 3</dev/null
	done
	trap '' TERM
	for _pid in $_pids; do wait "$_pid" || _worst=$(($? > _worst ? $? : _worst)); done
	exit $_worst
}

# rank runs a task under mpirun, which ends all when one fails. So after SIGTERM it stays until the others have saved
# their state too.
rank() {
	trap _signalled=yes TERM
	"$0" --as task "$@"
	_status=$?
	if [ -n "$_signalled" ] || [ -e "$_dir/aborted.$SLURM_STEP_ID" ]; then
		while read -r _task _step; do
			while [ "$_step" = "$SLURM_STEP_ID" ] && lives "$_task"; do sleep 0.2; done
		done <"$_dir/tasks"
	fi
	exit $_status
}

# attend runs the command that starts the tasks, and exits with its status. It passes SIGTERM on to the tasks, unless
# the witness shows that all processes of the job have had it.
attend() {
	$(command -v setsid) sleep 2000000000 >/dev/null 2>&1 7>&- &
	_witness=$! _signalled=
	trap _signalled=yes TERM
	"$@" <&3 &
	_pid=$!
	wait $_pid
	_status=$?
	trap '' TERM
	[ -z "$_signalled" ] || sleep 1
	{ kill -KILL $_witness; wait $_witness; } 2>/dev/null
	[ "$?$_signalled" != 137yes ] || abort
	[ -z "$_signalled" ] || { wait $_pid; _status=$?; }
	exit $_status
}

set -f
if [ "$1" = --as ]; then
	shift
	"$@"
	exit
fi

_memory=0 _cpu_memory=0 _overlap=$SLURM_STEP_ID${SLURM_OVERLAP+yes}
while [ $# -gt 0 ]; do
	_word=$1
	case $_word in
	--) shift; break ;;
	--*) _written=${_word%%=*}; _value=${_word#"$_written"}; _value=${_value#=} ;;
	-?*) _value=${_word#??}; _written=${_word%"$_value"} ;;
	*) break ;;
	esac
	shift
	if lookup $_valued; then
		[ "$_word" != "$_written" ] || [ $# = 0 ] || { _value=$1; shift; }
	elif lookup $_switches; then
		case $_word in -[!K-]?*) set -- "-$_value" "$@" ;; esac
	else
		refuse "$_written isn't supported here; remove it"
	fi
	option
done
[ $# -gt 0 ] || refuse "no command is given"
size
identify $$
_me=$_id
if [ -n "$_overlap" ]; then place; else claim; fi

echo "$_me" >>"$_dir/steps"
_step=$(grep -nxF "$_me" "$_dir/steps")
_step=$((${_step%%:*} - 1)) _count=$(((_tasks + _nodes - 1) / _nodes))
export SLURM_STEP_ID=$_step SLURM_STEPID=$_step SLURM_NTASKS="$_tasks" SLURM_NPROCS="$_tasks" SLURM_STEP_NUM_TASKS="$_tasks" \
	SLURM_NNODES="$_nodes" SLURM_STEP_NUM_NODES="$_nodes" SLURM_STEP_NODELIST="$_names"
[ "$OMP_NUM_THREADS" != "$_cores" ] || OMP_NUM_THREADS=${SLURM_CPUS_PER_TASK:-$((_cores > _count ? _cores / _count : 1))}
[ -z "$_out$_err" ] || [ "$_mode" = append ] || empty

set -- "$_out" "$_err" "$_label" "$@"
if [ "$_placed" = "${STARLING_RANK:-0}:1" ]; then
	_rank=0 _local=0
	task "$@"
fi
# Tasks go through mpirun if there is one, so that those of an MPI program find each other.
if [ "$_tasks" = 1 ] || ! command -v mpirun >/dev/null; then
	_mpi=none
fi
if [ -e "$_dir/starling-tasks" ]; then
	exec "$_dir/starling-tasks" "$_placed" "$_mpi" "$_kill" "$0" --as task "$@"
fi
exec 3<&0
if [ "$_mpi" = none ]; then
	attend together "$@"
fi
set -- mpirun -n "$_tasks" "$0" --as rank "$@"
# A second after SIGTERM, mpirun would kill the tasks.
if env --block-signal=TERM true 2>/dev/null; then
	set -- env --block-signal=TERM "$@"
fi
export OMPI_MCA_rmaps_base_oversubscribe=1 PRTE_MCA_rmaps_default_mapping_policy=slot:oversubscribe
attend "$@"
