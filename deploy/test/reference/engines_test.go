package reference

// engineRows run the sites' own workflow engines and Jupyter. No node has an executor of its own.
var engineRows = []row{
	{name: "a workflow without steps", only: "slurm process", federated: true, script: `
		printf '%s\n' 'cwlVersion: v1.2' 'class: CommandLineTool' 'baseCommand: [echo, M87]' 'inputs: []' 'outputs: {name: stdout}' >tool.cwl
		starling run -f tool.cwl --download got; says '^M87 $' cat got/workflow/outputs/*`},
	// The second step is sent when the user's token has ended. It finds the first one's very files.
	{name: "a workflow that outlasts its token", only: "slurm process", script: `
		cat >flow.cwl <<END
cwlVersion: v1.2
class: Workflow
requirements: {DockerRequirement: {dockerPull: "python:3.11"}}
inputs: []
outputs: {made: {type: File, outputSource: make/made}, seen: {type: File, outputSource: look/seen}}
steps:
  make:
    in: []
    out: [vis, set, made]
    run:
      class: CommandLineTool
      baseCommand: [sh, -c, "sleep $LONG; mkdir set; head -c 20000000 /dev/urandom | tee set/table >vis; stat -c '%i %s' vis set/table >made"]
      inputs: []
      outputs: {vis: {type: File, outputBinding: {glob: vis}}, set: {type: Directory, outputBinding: {glob: set}}, made: {type: File, outputBinding: {glob: made}}}
  look:
    in: {vis: make/vis, set: make/set}
    out: [seen]
    run:
      class: CommandLineTool
      baseCommand: [sh, -c, 'stat -Lc "%i %s" \$0 \$1/table']
      inputs: {vis: {type: File, inputBinding: {position: 1}}, set: {type: Directory, inputBinding: {position: 2}}}
      stdout: seen
      outputs: {seen: stdout}
END
		says 'with 2 steps' starling run -f flow.cwl --download got
		says '^([0-9]+ 20000000 ){2}$' cat got/workflow/outputs/seen; cmp got/workflow/outputs/{made,seen}`},
	{name: "the site's Jupyter", only: "process", script: `
		job=$(submit --notebook --for 10m)
		get() { curl -fsS -H "Authorization: Bearer $(token)" $STARLING_NODE/sessions/$job/connect/8888/api/contents; }
		await says '"type": ?"directory"' get
		refused 403 starling shell $job -- sh -c "curl -fsS http://\$STARLING_HOST:\$STARLING_PORT_8888/sessions/$job/connect/8888/api/contents" </dev/null
		starling cancel $job`},
}
