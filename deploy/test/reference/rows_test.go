package reference

// rows are the features. In a script, $SITE runs the jobs, the user asks $ASKED, and $LONG seconds outlast her token.
var rows = []row{
	// The same at every site.
	{name: "output and exit status", federated: true, script: `
		status=0; starling exec -- sh -c 'echo out; echo err >&2; exit 3' </dev/null >out 2>err || status=$?
		[ "$status $(cat out) $(cat err)" = "3 out err" ] || fail "$status $(cat out err)"
		says '^2 3 starling C.UTF-8 $' starling exec --cores 2 --memory 3 -- sh -c 'echo $STARLING_CORES $STARLING_MEMORY_GIB $USER $LANG' </dev/null`},
	{name: "a flush of the output", only: "slurm process", script: `
		says '^one two $' starling exec -- sh -c 'echo one | dd conv=fsync status=none && echo two >/dev/stdout' </dev/null`},
	{name: "what Python has printed before a stop", only: "slurm process", script: `
		printf '#!/bin/sh\n#SBATCH -o log\npython3 -c "import time; print(42); time.sleep(900)"\n' >job.sh
		for job in $(submit -- sh job.sh) $(submit job.sh); do prints $job 42; starling cancel $job; done`},
	{name: "uploads and results", federated: true, script: `
		mkdir set; echo raw >set/vis; ln -s vis set/link; echo 3 >table
		echo typed | starling run --stdin --data set --data table --output /output --download got -- sh -c 'cat /input/set/link /input/table - >/output/all'
		says '^raw 3 typed $' cat got/output/all`},
	{name: "deleted results", federated: true, script: `
		job=$(submit --output /output -- sh -c 'echo made; head -c 3000000 /dev/urandom >/output/image'); starling wait $job
		says 'session: +read, delete' starling ls --stores $SITE
		reader=$(submit --start $LATER --data session:$job -- true); refused "$reader needs" starling rm -r session:$job
		starling cancel $reader; await starling rm -r session:$job
		refused 'were deleted' starling files $job; says '^made $' starling logs $job`},
	{name: "homes at two sites", federated: true, script: `
		echo 2 >here; echo 1 >there; starling cp here home:; starling cp there home@$SITE:
		starling run --data home:here --data home@$SITE:there --output /output=home:sorted/ -- sort -o /output/both /input/here /input/there
		says '^1 2 $' starling cp home:sorted/both -`},
	{name: "copies that keep files", script: `
		mkdir old; echo raw | tee old/vis >old/plan; touch -d 2001-01-01 old/vis; echo calibrated >vis; starling cp vis home@$SITE:kept/
		for flag in -n -u; do
			starling cp -r $flag old/. home@$SITE:kept; says '^raw calibrated $' starling cp home@$SITE:kept/plan home@$SITE:kept/vis -
		done
		touch -d tomorrow old/vis; starling cp -r -n old/. home@$SITE:kept; says '^calibrated $' starling cp home@$SITE:kept/vis -
		starling cp -r -u old/. home@$SITE:kept; says '^raw $' starling cp home@$SITE:kept/vis -`},
	{name: "a stop that saves", script: `
		echo raw >vis; starling cp vis home@$SITE:stopped/
		job=$(submit --workdir home@$SITE:stopped -- sh -c '
			sh -c "trap \"sleep 2; echo saved >image; exit\" TERM; echo ready; sleep 900 & wait"; rm vis'); prints $job ready
		starling cancel $job; refused CANCELLED starling wait $job
		says '^saved raw $' starling cp home@$SITE:stopped/image home@$SITE:stopped/vis -`},
	{name: "dates of expiry", script: `
		echo 1 >dated; starling cp dated home@$SITE:
		says '"expires"' starling ls -o json home@$SITE:dated; starling ls trash@$SITE:`},
	{name: "a writable HOME", script: `
		starling exec -- sh -c 'mkdir ~/.casa && echo 1 >~/.casa/config && cd && touch note' </dev/null
		starling run --workdir . --download . -- sh -c 'mkdir -p ~/.casa; echo 5 >made'; says '^5 $' cat work/made`},
	{name: "a chain", federated: true, script: `
		echo raw >vis; submit --name flag --workdir . -- sh -c 'echo flagged >>vis'
		starling run --workdir . --after flag --sync -- mv vis image; says '^raw flagged $' cat image`},
	{name: "a directory at the site", script: `
		echo 0 >count; starling cp count home@$SITE:obs/; rm count
		printf '#!/bin/sh\necho $(($(cat count) + 1)) >count\n' >up.sh
		submit --name up --workdir home@$SITE:obs --array 1-3%1 up.sh
		starling run --workdir home@$SITE:obs --after up -- mv count counted
		says '^3 $' starling cp home@$SITE:obs/counted -; says '^counted $' starling ls home@$SITE:obs`},
	{name: "a stale local file beside a directory at the site", script: `
		echo old >x.txt; submit --name new --workdir home@$SITE:stale -- sh -c 'sleep 3; echo new >x.txt'
		starling run --workdir home@$SITE:stale --after new -- cat x.txt >seen; says '^new $' cat seen
		starling run --workdir home@$SITE:stale --script-only -- cp x.txt y.txt
		says '^new $' starling cp home@$SITE:stale/y.txt -`},
	{name: "a needed directory at the site", script: `
		echo raw >vis; starling cp vis home@$SITE:needed/; starling run --workdir home@$SITE:needed --name first -- true
		job=$(submit --start $LATER --workdir home@$SITE:needed -- true)
		refused "$job needs" starling rm -rf home@$SITE:needed
		starling mv --even-if-needed home@$SITE:needed home@$SITE:moved; starling cancel $job
		refused 'moved or removed' starling rerun first`},
	{name: "each file of a directory at the site", script: `
		mkdir a.ms b.ms; echo raw | tee a.ms/vis >b.ms/vis; starling cp -r a.ms b.ms home@$SITE:sets/
		starling run --workdir home@$SITE:sets --each "home@$SITE:sets/*.ms" -- sh -c 'echo flagged >>{file}/vis'
		says '^raw flagged $' starling cp home@$SITE:sets/b.ms/vis -`},
	{name: "a shell in a directory at the site", script: `
		job=$(submit --workdir home@$SITE:live -- sh -c 'echo begun >log; exec sleep 900')
		await says '^begun $' starling shell $job -- cat log </dev/null
		says '^begun $' starling exec --workdir home@$SITE:live -- cat log </dev/null; starling cancel $job`},
	{name: "sbatch in a directory at the site", script: `
		mkdir band; printf '#!/bin/sh\n#SBATCH -o log\n#STARLING --site %s\npwd\n' "$SITE ${IMAGE:+--image $IMAGE}" >band/job.sh
		starling cp -r band home@$SITE:driven/; export STARLING_WORKDIR=$PWD=home@$SITE:driven
		(cd band; starling sbatch --wait job.sh); says '^/work/band $' starling cp home@$SITE:driven/band/log -`},
	{name: "a shell", script: `
		job=$(submit -- sh -c 'cat /proc/self/cgroup >~/own; exec sleep 900'); inside() { starling shell $job -- sh -c "$1" </dev/null; }
		await inside 'test -s ~/own'; says "^$job \$" inside 'cmp /proc/self/cgroup ~/own && echo $STARLING_SESSION'
		env starling shell $job -- sh -c 'echo $$ >~/pid; exec sleep 900' </dev/null & client=$!
		await inside 'test -s ~/pid'; kill -KILL $client; await inside '! kill -0 $(cat ~/pid)'; starling cancel $job`},
	{name: "a Slurm script", script: `
		printf '#!/bin/sh\n#SBATCH -c 2 -o log\n#STARLING --site %s\necho $SLURM_CPUS_PER_TASK\n' "$SITE ${IMAGE:+--image $IMAGE}" >job.sh
		starling sync $(starling sbatch --parsable --wait job.sh); says '^2 $' cat log`},
	{name: "hold, change and release", federated: true, script: `
		job=$(submit --start $LATER -- sh -c 'echo $STARLING_CORES'); starling hold $job; starling change $job --cores 3; starling release $job
		says 'cores 3 ' starling jobs $job; starling cancel $job`},
	{name: "a cost limit", federated: true, script: `
		refused 'more than 0.0001' starling run --for 1h --max-cost 0.0001 -- true
		job=$(submit --for 5s --max-cost 0.00004 -- sh -c 'trap "" TERM; sleep 15'); starling wait $job || true
		await says 'discount.*cost limit' starling history $job`},
	{name: "a cost limit that is raised", federated: true, script: `
		job=$(submit --start $LATER --for 1m --max-cost 0.01 -- true)
		refused 'max-cost' starling change $job --for 10h; starling change $job --for 10h --max-cost 5
		says 'limit 5 ' starling jobs $job; starling cancel $job`},
	{name: "sharing", federated: true, script: `
		job=$(submit --proposal P-7 -- echo secret); starling wait $job
		refused 'no (job|session)' as colleague logs $job
		starling share $job; await says '^secret $' as colleague logs $job
		await says $SITE starling charges`},
	{name: "a correction and a refund", federated: true, script: `
		job=$(submit --cores 4 -- sleep 2); starling wait $job; await says COMPLETED starling history
		ref=$(starling history -o json | sed -n 's/.*"historyRef": *"\([^"]*\)".*/\1/p'); starling dispute $ref --reason idle
		refused "$SITE" as $ASKED correct $ref core-hours=100 --reason test
		as $SITE correct $ref core-hours=100 --reason test; as $SITE refund $ref --all --reason test
		await says 'corrected to .* refund -' starling history $ref`},
	{name: "the site's grace period and checkpoints", script: `
		starling run --requeue --for 5s -- sh -c 'cat $STARLING_CHECKPOINT/state && exit
			trap "sleep 40; echo saved >$STARLING_CHECKPOINT/state; exit" TERM; sleep 600 & wait' >out
		says '^saved $' cat out`},
	{name: "threads are limited for each job", only: "process", script: `
		printf '%s\n' 'import sys, threading, time' 'threading.stack_size(1 << 16)' \
			'for _ in range(int(sys.argv[1])): threading.Thread(target=time.sleep, args=[900], daemon=True).start()' \
			'print("ready", flush=True); time.sleep(int(sys.argv[2]))' >threads.py
		job=$(submit -- python3 threads.py 2200 900); trap "starling cancel $job" EXIT; prints $job ready
		starling run -- python3 threads.py 2200 0; refused "can't start new thread" starling run -- python3 threads.py 4200 0`},
	{name: "an address that only the node may reach", script: `
		refused "outbound.allow in $EXECUTOR_CONFIG" starling run --data $CLOSED/table -- true`},
	{name: "an input behind the proxy", script: `
		says 'the proxy was asked for http://192.0.2.1/table' starling run --data http://192.0.2.1/table -- cat /input/table`},
	{name: "why it failed, and what it cost", only: "process", federated: true, script: `
		array=$(submit --array 1-2 -- sh -c 'echo no WCS >&2; exit 3'); refused FAILED starling wait $array
		await says 'Run [12] failed: no WCS' starling explain -o json $array
		cost() { curl -sH "Authorization: Bearer $(token)" $STARLING_NODE/sessions/$array/cost; }; await says 'The job cost ' cost`},
	{name: "values, a retry and a key", federated: true, script: `
		array=$(submit --key $$ --values 'NGC 1275,$(id)' --retries 1 --retry-on 3 -- sh -c 'echo "[$STARLING_VALUE]"; [ {index} = 1 ] || exit 3')
		[ $(submit --key $$ -- true) = $array ] || fail "the key has made a second job"
		refused FAILED starling wait $array; says '\[NGC 1275\]' starling logs $array; says '\[.\(id\)\]' starling logs $array
		says 'retries 1 is used up' starling jobs -o json ${array}_2`},
	{name: "rows of a table, and only those that are new", federated: true, script: `
		printf 'name,ra\nNGC 1275,049.95\n' >t.csv
		night() { submit --name n$$ --table t.csv --unless-exists "home:p$$/{name}" --output "ra=home:p$$/{name}" -- sh -c 'echo {ra} >ra'; }
		starling wait $(night); says '^049.95 $' starling cp "home:p$$/NGC 1275" -
		[ -z "$(night)" ] || fail "a row with a product has got a run"`},
	{name: "groups of files, and a directory without its slash", federated: true, script: `
		mkdir raw; for i in 1 2 3; do echo $i >raw/$i; done; starling cp -r raw home@$SITE:grouped/
		array=$(submit --each home@$SITE:grouped/raw --files-per-run 2 --data home@$SITE:grouped/raw:/all -- sh -c 'echo $(cat {files}) of $(ls /all/raw | wc -l)')
		starling wait $array; says '^1: 1 2 of 3 2: 3 of 3 $' starling logs $array`},
	{name: "Python packages", only: "slurm process", script: `
		echo astropy >requirements.txt
		array=$(submit --array 1-2 --requirements requirements.txt -- python -c 'import astropy; print(astropy.version)')
		starling wait $array; says '^1: 0.1 2: 0.1 $' starling logs $array; says 'astropy==0.1' starling provenance $array
		mkdir own; echo "import setuptools; setuptools.setup(name='own', version='1', py_modules=['own'], install_requires=['astropy'])" >own/setup.py
		echo 'import astropy; print("own", astropy.version)' >own/own.py; echo '-e own' >requirements.txt
		job=$(submit --reinstall --requirements requirements.txt -- python -c 'import own'); starling wait $job; says '^own 0.1' starling logs $job`},
	{name: "an estimate", federated: true, script: `
		says "estimate.* $SITE .*nothing is held" starling offers --estimate --for 5m -- true
		[ -z "$(starling jobs --phase OFFERED -o json | grep '"phase"')" ] || fail "an offer is open"`},
	{name: "a NO", federated: true, script: `
		refused "^NO: [^:]*because [^ ]+ $SITE: 4000 cores" starling run --cores 4000 -- true`},
	{name: "more time", only: "process docker", script: `
		job=$(submit --for 2m -- sh -c "echo begun; sleep $LONG"); prints $job begun; starling extend $job 5m; starling wait $job`},
	{name: "no more time than Slurm gives", only: "slurm", script: `
		job=$(submit --for 5m -- sh -c 'echo begun; sleep 600'); prints $job begun
		refused "stays 5m: the batch system refused" starling extend $job 1h; says '"duration": ?"PT5M"' starling jobs -o json $job; starling cancel $job`},
	{name: "more time while the data arrive", only: "slurm", script: `
		job=$(submit --for 5m --data $SLOW/table -- sh -c 'echo begun; sleep 600'); await phase $job PREPARING; starling extend $job 1h
		prints $job begun; says "$job[^ ]* 1:07:00" squeue -h -o '%j %l'; starling cancel $job`},
	{name: "the limit of the partition", only: "slurm", script: `
		says '12h' starling nodes $SITE; refused '12h' starling run --for 13h -- true`},
	{name: "an image without an engine", only: "slurm", script: `
		says '^5 $' starling exec --image python:3.11 -- python3 -c 'print(2+3)' </dev/null`},

	// Connections that outlast the token and the servers' timeouts.
	{name: "a long shell", federated: true, script: `
		job=$(submit -- sleep 900); await starling shell $job -- true </dev/null
		head -c 1000000 /dev/urandom >sent; status=0
		starling shell $job -- sh -c "sleep $LONG; cat; exit 3" <sent >back || status=$?
		[ $status = 3 ] || fail "status $status"; cmp sent back
		refused 'only the owner' as $SITE shell $job -- true; starling cancel $job`},
	{name: "a long silence", federated: true, script: `
		job=$(submit -- sh -c "sleep $LONG; echo late")
		starling logs --follow $job >followed & logs=$!
		starling watch $job >watched 2>&1 & watch=$!
		says '^late $' starling exec -- sh -c "sleep $LONG; echo late" </dev/null
		wait $logs; wait $watch; says '^late $' cat followed; says COMPLETED cat watched`},
	{name: "a large file that is hashed while it moves", only: "slurm process", federated: true, script: `
		head -c 40000000 /dev/urandom >cube; starling cp cube home@$SITE:streamed/; starling cp cube home@$SITE:streamed/
		starling cp home@$SITE:streamed/cube home:copied; starling cp home:copied - | cmp - cube
		says " $(cksum <cube) " starling run --data cube -- sh -c 'cksum </input/cube'`},
	{name: "a slow upload and download", only: "process", federated: true, script: `
		head -c 100000000 /dev/zero >large; starling cp large home@$SITE:
		get() { curl -fsS -H "Authorization: Bearer $(token)" "$STARLING_NODE/home/$1?node=$SITE" "${@:2}"; }
		get large | { for i in $(seq $LONG); do head -c 500000; sleep 1; done; cat; } | cmp - large & download=$!
		for i in $(seq $LONG); do echo $i; sleep 1; done | get slow -T - -H "Content-Length: $(seq $LONG | wc -c)" -H Transfer-Encoding:
		wait $download; starling cp home@$SITE:slow - | cmp - <(seq $LONG)`},
	{name: "a long connection to a port", only: "slurm docker", script: `
		mkdir cgi-bin; printf '#!/bin/sh\necho; for i in $(seq %s); do echo $i; sleep 1; done\n' $LONG >cgi-bin/count; chmod +x cgi-bin/count
		starling run --print-request --workdir . -o json -- sh -c 'exec busybox httpd -f -p ${STARLING_PORT_8000:-8000}' >request.json
		IMAGE= submit -f <(python3 -c 'import json; r = json.load(open("request.json"))
r["executable"]["network"] = {"ports": [{"internal": {"port": 8000}, "protocol": "HTTP", "access": True}]}; print(json.dumps(r))') >id
		get() { curl -fsS -H "Authorization: Bearer $(token)" $STARLING_NODE/sessions/$(cat id)/connect/8000/cgi-bin/count >counted; }
		await get; seq $LONG | cmp - counted; starling cancel $(cat id)`},

	// Work that outlasts the token with which it was submitted.
	{name: "an array", federated: true, script: `
		starling wait $(submit --array 1-2%1 -- sh -c "[ \$STARLING_ARRAY_INDEX = 2 ] || sleep $LONG")`},
	{name: "a job after another", federated: true, script: `
		first=$(submit --output /output -- sh -c "sleep $LONG; echo 5 >/output/n")
		second=$(submit --data session:$first:/input/first -- sh -c 'cat /input/first/*/output/n'); starling wait $second; prints $second '^5 $'`},
	{name: "an operator stops an array", federated: true, script: `
		array=$(submit --array 1-2 -- sh -c "sleep $LONG; echo late; sleep 900"); SLEEPS=$LONG prints ${array}_2 late
		as $ASKED cancel $array; await phase ${array}_1 CANCELLED; await phase ${array}_2 CANCELLED`},
	{name: "a failure stops an array", federated: true, script: `
		array=$(submit --array 1-2 --max-failures 1 -- sh -c "[ \$STARLING_ARRAY_INDEX = 1 ] || sleep 900; sleep $LONG; false")
		refused FAILED starling wait $array; await phase ${array}_2 CANCELLED`},
	{name: "a blocked job", only: "process", federated: true, exchangeOnly: true, script: `
		me=user:$(starling whoami -o json | python3 -c 'import json, sys; print(json.load(sys.stdin)["user"])')
		first=$(submit --start $LATER -- true); next=$(submit --for 1m --after-any $first -- true)
		allocate() { as $SITE allocate $me $1 core-hours --reason test; }
		allocate 0.001; starling cancel $first; SLEEPS=$LONG await says '"blocked"' starling jobs -o json $next
		refused "able to start since .* can't pay" starling wait $next
		allocate 10; starling wait $next`},
	{name: "a map in Python", only: "slurm process", federated: true, script: `
		python3 - <<END
import starling, time
def square(n):
    time.sleep($LONG if n == 3 else 0)
    return n * n
with starling.Executor(site="$SITE") as pool:
    assert list(pool.map(square, [1, 2, 3])) == [1, 4, 9]
END`},

	// A site that is full, or drained.
	{name: "a job that waits in Slurm", only: "slurm", alone: true, script: `
		pending() { says "^$1 \$" sh -c 'squeue -h -t PENDING -u $JOB_USER | wc -l'; }
		other=$(sbatch --parsable --chdir=/ --output=/dev/null --exclusive --time=5:00:00 --wrap 'sleep 900'); trap "scancel $other; as spsrc resume || true; as uksrc resume || true" EXIT
		await says RUNNING squeue -h -j $other -o %T
		queued() { await says 'waits in the queue of a batch system' starling jobs $1; }
		job=$(submit -- sh -c 'echo $STARLING_CORES'); queued $job
		starling hold $job; pending 0; starling release $job; queued $job; pending 1
		starling change $job --cores 3; await says '^3 $' squeue -h -t PENDING -u $JOB_USER -o %C
		if [ $DELEGATION = auto ]; then
			as spsrc drain; free=$(SITE=uksrc,spsrc submit -- true); queued $free; pending 2
			as spsrc resume; await phase $free COMPLETED; says 'moved from uksrc to spsrc' starling explain $free
		fi
		as uksrc drain; await pending 0; await says 'drained' starling queue --site uksrc
		scancel $other; as uksrc resume; starling wait $job; prints $job '^3 $'`},
	{name: "an array that waits in Slurm uses an idle site", only: "slurm", alone: true, federated: true, exchangeOnly: true, script: `
		other=$(sbatch --parsable --chdir=/ --output=/dev/null --exclusive --time=5:00:00 --wrap 'sleep 900'); trap "scancel $other; as spsrc resume || true" EXIT
		await says RUNNING squeue -h -j $other -o %T
		# Offers go by the executor's last survey whenever Slurm's own estimate is late.
		free() { as uksrc nodes -o json | python3 -c 'import json,sys; print([n["free"].get("cores", 0) for n in json.load(sys.stdin)["nodes"] if n["name"] == "uksrc"])'; }
		await says '^\[0\]' free; await refused '✗ uksrc' starling offers --estimate --start now/PT1H -- true
		as spsrc drain; array=$(SITE=uksrc,spsrc submit --array 1-30 -- true); await says '(PENDING ){8}' squeue -h -u $JOB_USER -o %T
		await says historyRef starling history -o json
		as spsrc resume; await phase ${array}_30 COMPLETED; await says '2[0-9] of 30 runs completed' starling jobs $array; starling cancel $array`},
	{name: "accepted work waits for a drain", alone: true, script: `
		first=$(submit --start $LATER -- true); next=$(submit --after-any $first -- true); runs=$(submit --after-any $first --array 1-2 -- true)
		trap "as $SITE resume || true" EXIT; as $SITE drain; starling cancel $first
		for job in $next $runs; do await says 'it waits \(drained\)' starling explain $job; done
		as $SITE resume; starling wait $next; starling wait $runs`},
	{name: "a drain that stops jobs", alone: true, script: `
		job=$(submit -- sh -c 'cat $STARLING_CHECKPOINT/state && exit
			trap "echo saved >$STARLING_CHECKPOINT/state; exit" TERM; echo ready; sleep 900 & wait'); prints $job ready
		trap "as $SITE resume || true" EXIT; as $SITE drain --stop; await says 'stopped for a drain' starling explain $job
		says drained starling queue --site $SITE
		as $SITE resume; starling wait $job; prints $job '^saved $'`},
}
