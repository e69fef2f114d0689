#!/usr/bin/env cwl-runner
cwlVersion: v1.2
class: Workflow
requirements: {ScatterFeatureRequirement: {}}
inputs: {run: "int[]", calibrator: File}
outputs:
  all: {type: File, outputSource: collect/out}
steps:
  draw:
    scatter: n
    in: {n: run}
    out: [out]
    run:
      class: CommandLineTool
      baseCommand: [cat, /proc/sys/kernel/random/uuid]
      inputs: {n: int}
      outputs: {out: stdout}
  collect:
    in: {parts: draw/out, calibrator: calibrator}
    out: [out]
    run:
      class: CommandLineTool
      baseCommand: [sh, -c, 'cat "$@"; [ -s "$0" ] || { echo no calibrator >&2; exit 3; }']
      inputs:
        calibrator: {type: File, inputBinding: {position: 1}}
        parts: {type: "File[]", inputBinding: {position: 2}}
      stdout: all.txt
      outputs: {out: stdout}
