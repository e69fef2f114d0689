# A stand-in for srun that runs one task in place. It refuses to start several: it has no
# process manager, so each copy of an MPI program would take itself for the only one.

refuse() {
	echo "srun: $1" | tee -a "$0.refused" >&2
	exit 1
}
tasks=${SLURM_NTASKS:-1}
while [ $# -gt 0 ]; do
	case $1 in
	-n | --ntasks) tasks=$2; shift ;;
	--ntasks=*) tasks=${1#*=} ;;
	-n*) tasks=${1#-n} ;;
	# These only choose among the resources that the session has anyway.
	-[AcGJmNpt] | --cpus-per-task | --cpu-bind | --gpus | --gres | --job-name | --mem | --mem-per-cpu | --mpi | --nodes | --time) shift ;;
	-[AcGJKmNpt]* | -[OQsuv] | --exact | --exclusive | --overlap | --quiet | --unbuffered | --verbose | --kill-on-bad-exit* | --export=ALL) ;;
	--account=* | --cpu* | --distribution=* | --gpu* | --gres=* | --hint=* | --job-name=* | --mem* | --mpi=* | --nodes=* | --partition=* | --time=*) ;;
	--) shift; break ;;
	-*) refuse "$1 isn't supported here; remove it" ;;
	*) break ;;
	esac
	shift
done
[ "$tasks" = 1 ] || refuse "$tasks tasks can't be started here; use mpirun for an MPI program, or srun -n1 for each task"
[ $# -gt 0 ] || refuse "no command is given"
SLURM_NTASKS=1 SLURM_NPROCS=1 exec "$@"
