cwlVersion: v1.2
class: Workflow
requirements:
  ScatterFeatureRequirement: {}
  DockerRequirement: {dockerPull: IMAGE}
inputs:
  sets: Directory[]
outputs:
  images: {type: "File[]", outputSource: image/image}
steps:
  calibrate:
    scatter: set
    in: {set: sets}
    out: [calibrated]
    run:
      class: CommandLineTool
      requirements: {ResourceRequirement: {coresMin: 2, ramMin: 1024}}
      inputs: {set: {type: Directory, inputBinding: {}}}
      baseCommand: [sh, -ec, 'cp -RL "$0" calibrated.ms; chmod -R u+w calibrated.ms; basename "$0" >calibrated.ms/SOURCE']
      outputs: {calibrated: {type: Directory, outputBinding: {glob: calibrated.ms}}}
  image:
    scatter: set
    in: {set: calibrate/calibrated}
    out: [image]
    run:
      class: CommandLineTool
      inputs: {set: {type: Directory, inputBinding: {}}}
      baseCommand: [sh, -ec, 'cd "$0"; find . -type f | LC_ALL=C sort | xargs cat >"$HOME/$(cat SOURCE).image"']
      outputs: {image: {type: File, outputBinding: {glob: "*.image"}}}
