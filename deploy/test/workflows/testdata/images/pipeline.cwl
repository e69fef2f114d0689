cwlVersion: v1.2
class: Workflow
inputs: []
outputs: []
steps:
  calibrate:
    in: []
    out: [out]
    run:
      class: CommandLineTool
      requirements: {DockerRequirement: {dockerPull: lofar/pipeline}}
      baseCommand: [echo, calibrated]
      inputs: []
      outputs: {out: stdout}
  image:
    in: {data: calibrate/out}
    out: []
    run:
      class: CommandLineTool
      requirements: {DockerRequirement: {dockerPull: nowhere/imager}}
      baseCommand: "true"
      inputs: {data: File}
      outputs: []
