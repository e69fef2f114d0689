cwlVersion: v1.2
class: CommandLineTool
hints:
  DockerRequirement: {dockerPull: lofar/pipeline}
  ResourceRequirement: {coresMin: 12}
requirements:
  InplaceUpdateRequirement: {inplaceUpdate: true}
  InitialWorkDirRequirement: {listing: [{entry: $(inputs.set), writable: true}]}
inputs: {set: {type: Directory, inputBinding: {}}}
baseCommand: [sh, -c, 'echo clipped >>"$0/table"']
outputs: {clipped: {type: Directory, outputBinding: {glob: $(inputs.set.basename)}}}
