#!/bin/sh
# Sets up a node and two executors under the shipped units, and runs the kinds of jobs that its arguments name.
# It is for a disposable machine, with the program in /usr/local/bin and deploy/systemd in the current directory.
set -eu
units=$PWD
export STARLING_NODE=https://localhost

eventually() {
	deadline=$(($(date +%s) + 600))
	until eval "$1" >/tmp/last 2>&1; do
		[ "$(date +%s)" -lt $deadline ] || { echo "waited in vain for: $1"; cat /tmp/last; exit 1; }
		sleep 1
	done
}

# prints TEXT ARGUMENT...: starling succeeds with the arguments, and prints a line of that text.
prints() {
	wanted=$1
	shift
	if ! timeout 600 starling "$@" >/tmp/last </dev/null || ! grep -qx -e "$wanted" /tmp/last; then
		echo "starling $*: wanted $wanted, got: $(cat /tmp/last)"
		exit 1
	fi
}

setup() {
	systemd-sysusers "$units/starling.sysusers"
	chmod 666 /dev/net/tun # as udev does
	cp ./*.service /etc/systemd/system/
	sed -E 's#(StateDirectory=|/var/lib/)starling-executor#\1second#; s#--backend \$#--name second &#' \
		starling-executor.service >/etc/systemd/system/starling-second.service
	starling init --name here --url $STARLING_NODE --issuer https://localhost:1/ --operators none </dev/null
	export STARLING_CA=/etc/starling/tls.pem
	sed -i 's/^auth:.*/&\n  ownKey: true/' /etc/starling/site.yaml
	cat >/etc/starling/executor.yaml <<-END
		capacity: {cores: 2, memory: 4, storage: 40}
		executor:
		  process: {bubblewrap: always, images: ["debian:*"]}
		  machines: {networks: [127.0.0.1/32]}
	END
	systemctl daemon-reload
	systemctl start starling
	eventually 'starling health --config /etc/starling/site.yaml'
	systemctl start starling-executor starling-second
	STARLING_TOKEN=$(starling token --user alice --roles user,operator --data /var/lib/starling)
	export STARLING_TOKEN
	eventually '[ "$(starling executors | grep -c "2c ")" = 2 ]'
	cd "$(mktemp -d)"
}

files() {
	echo 3C273 >sources
	starling run --name first --output /output --download results -- cp sources /output/
	grep -rq 3C273 results
	prints 3C273 exec --data session:first -- sh -c 'find /input -type f | xargs cat'
}

array() { starling run --array 1-2 -- true; }

image() { prints inside exec --image debian:12 -- echo inside; }

machines() { prints '.1. machine-1' exec --machines 2 -- uname -n; }

batch() {
	printf '%s\n' '#!/bin/bash' '#SBATCH --nodes=2 --ntasks-per-node=1' 'srun printenv SLURM_NODEID' >job.sh
	prints 1 exec job.sh
}

# A job outlives its executor and its node, and its owner can still get a shell in it.
restart() {
	starling run --detach --name patient --for 30m -- sh -c 'mkfifo gate; cat gate'
	eventually 'starling shell patient -- sh -c "test -p gate && echo before >note" </dev/null'
	systemctl restart starling starling-executor starling-second
	eventually 'starling shell patient -- true </dev/null'
	prints before shell patient -- cat note
	starling cancel patient
}

mpi() {
	prints '.0. 2' exec --machines 2 --mpi -- python3 -c 'from mpi4py import MPI; print(MPI.COMM_WORLD.allreduce(1))'
}

dask() {
	prints 2 exec --machines 2 --dask -- python3 -c 'from distributed import Client; print(len(Client().nthreads()))'
}

# From here on the node runs jobs itself.
own_executor() {
	systemctl stop starling-executor starling-second
	install -D -m 644 -t /etc/systemd/system/starling.service.d "$units/starling-process.conf"
	sed -i 's/^executors:.*/executors: [process]/' /etc/starling/site.yaml
	sed 's/cores: 2/cores: 3/' /etc/starling/executor.yaml >>/etc/starling/site.yaml
	systemctl daemon-reload
	systemctl restart starling
	eventually 'starling executors | grep "3c "'
	prints starling exec --cores 3 -- sh -c '! cat /etc/starling/node.key && ! ls /var/lib/starling && id -un'
}

workflow() {
	printf '%s\n' 'cwlVersion: v1.2' 'class: CommandLineTool' 'baseCommand: [echo, M87]' 'inputs: []' 'outputs: {name: stdout}' >tool.cwl
	starling run -f tool.cwl --download flow
	grep -rqx M87 flow
}

notebook() {
	starling run --detach --name book --notebook --for 30m
	eventually 'starling shell book -- sh -c "jupyter-notebook list | grep http" </dev/null'
	starling cancel book
}

# With cgroups v2, a job is held to the core that it has booked.
quota() {
	starling run --detach --name busy --for 30m -- sh -c 'yes >/dev/null & yes >/dev/null'
	eventually 'find /sys/fs/cgroup/system.slice/starling-*.service -mindepth 2 -name cpu.max | xargs grep -x "100000 100000"'
	starling cancel busy
}

for step in setup "$@"; do
	echo "== $step"
	$step
done
echo "all jobs have run"
