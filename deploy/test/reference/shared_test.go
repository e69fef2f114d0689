package reference

// sharedRows are those of promise 22. A file that is read in place has the same inode in each job.
var sharedRows = []row{
	{name: "results lie still", script: `
		job=$(submit --name make --output /output -- sh -c 'mkdir /output/set; head -c 20000000 /dev/urandom >/output/set/vis; ln -s /output/set/vis /output/set/link
			stat -c %i /output/set/vis'); starling wait $job; inode=$(logs $job)
		says "^$inode $inode \$" starling exec --data session:make -- sh -c 'stat -Lc %i /input/make/output/set/link /input/make/.work/output/set/vis' </dev/null
		refused 'Read-only' starling exec --data session:make/output/set -- sh -c 'echo >/input/make/output/set/vis' </dev/null
		says "^$inode \$" starling exec --data session:make/output/set/vis -- stat -c %i /input/make/output/set/vis </dev/null
		starling run --name flag --data session:make/output/set:rw -- sh -c 'echo flagged >/input/make/output/set/flags'
		starling files flag --all -d got; starling files make --all -d got; cmp got/input/make/output/set/link got/output/set/vis; test ! -e got/output/set/flags`},
	{name: "a home is read in place", script: `
		mkdir set; head -c 20000000 /dev/urandom >set/vis; starling cp -r set home@$SITE:; inode=$(stat -c %i $(starling whoami | home)/set/vis)
		says "^$inode $inode \$" starling exec --data home@$SITE:set/ --data home@$SITE:set/vis -- stat -c %i /input/set/vis /input/vis </dev/null
		refused 'Read-only' starling exec --data home@$SITE:set/ -- sh -c 'echo >/input/set/vis' </dev/null
		says '^20000000 $' starling exec --data home@$SITE:set/:rw -- sh -c 'wc -c </input/set/vis; echo >/input/set/vis' </dev/null
		starling cp home@$SITE:set/vis - | cmp - set/vis`},
	{name: "copies and renames at the site", script: `
		mine=$(starling whoami | home)
		starling run --name make --workdir home@$SITE:obs --output /output -- sh -c 'echo raw >vis; truncate -s 2000G vis; ln -s vis link; head -c 3000000 /dev/urandom >/output/image'
		starling cp -r home@$SITE:obs proposal@$SITE:copies/; inode=$(stat -c %i $SHARED/home/proposal.*/copies/obs/vis)
		starling mv proposal@$SITE:copies/obs home@$SITE:obs2; says "^$inode 2147483648000 \$" stat -Lc '%i %s' $mine/obs2/link
		starling cp session:make/output/image home@$SITE:; starling cp session:make/output/image - | cmp - $mine/image
		python3 -c "import starling; starling.Client().mv('home@$SITE:image', 'home@$SITE:images/')"; test -s $mine/images/image
		refused 'starling cp -r' starling mv home@$SITE:obs2 home:`},
	{name: "a large copy is a job of its own", only: "slurm", script: `
		starling run --name sparse --output /output -- sh -c 'echo raw >/output/vis; truncate -s 300M /output/vis'
		says '^raw $' starling exec --data session:sparse/output/vis:rw -- head -n1 /input/sparse/output/vis </dev/null
		says 'starling-copy COMPLETED' squeue -h -t all -o '%j %T'`},
	{name: "links lead to nobody else", script: `
		echo secret >secret; as colleague cp secret home@$SITE:; theirs=$(as colleague whoami | home); name=${theirs##*/}; test -s $theirs/secret
		starling run --name links --output /output -- sh -c "head -c 20000000 /dev/zero >/output/large; ln -s $theirs /output/absolute; ln -s ../../../../../home/$name /output/relative"
		refused 'No such' starling exec --data session:links -- sh -c "cat /input/links/output/*/secret $theirs/secret $SHARED/marker" </dev/null
		for link in absolute relative; do
			refused 'no such file' starling cp session:links/output/$link/secret -
			refused 'no result' starling run --data session:links/output/$link/secret -- true
		done
		refused 'no (job|session)' as colleague run --site $SITE --data session:$(starling jobs links -o json | python3 -c 'import json,sys; print(json.load(sys.stdin)["meta"]["uuid"])') -- true`},
	// The storage outlasts any wait that Slurm may foresee behind the jobs of the other rows.
	{name: "kept storage", script: `
		request() {
			program="kind: process"; [ -z "$IMAGE" ] || program="kind: docker-container, image: {locations: ['$IMAGE']}"
			echo "{executable: {$program, command: [sh, -c, '$1']}, storage: [$2], schedule: {requested: {duration: PT5M}},
				compute: {kind: simple-compute, volumes: [{kind: simple-volume-mount, resource: $3, path: /kept, mode: READWRITE}]}}" >request.yaml
			command starling run --site $SITE -f request.yaml "${@:4}"
		}
		job=$(request 'echo first >/kept/log' '{kind: simple-storage, meta: {name: kept}, schedule: {available: {duration: P1D}}}' kept --detach); starling wait $job
		id=$(starling jobs $job -o json | python3 -c 'import json,sys; print(json.load(sys.stdin)["storage"][0]["meta"]["uuid"])')
		says 'first' request 'cat /kept/log' "{kind: simple-storage, meta: {name: kept, uuid: $id}}" kept`},
}
