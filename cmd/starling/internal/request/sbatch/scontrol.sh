# A stand-in for the two uses of scontrol that job scripts depend on.

case $1:$2 in
requeue:"$SLURM_JOB_ID" | requeue:"${SLURM_ARRAY_JOB_ID}_$SLURM_ARRAY_TASK_ID")
	[ -e "${0%/*}/supervised" ] || { echo "scontrol: to requeue the job, add #SBATCH --requeue to its script" >&2; exit 1; }
	# If the script ended first, supervise.sh would not find the programs that it has started.
	trap '' TERM
	true >"${0%/*}/requeue" || exit
	until [ -e "${0%/*}/stopping" ]; do sleep 0.2; done
	;;
show:hostname | show:hostnames) echo "${3:-$SLURM_JOB_NODELIST}" | tr , '\n' ;;
*)
	echo 'scontrol: a job has only "requeue $SLURM_JOB_ID" and "show hostnames"' >&2
	exit 1
	;;
esac
