cwlVersion: v1.2
class: Workflow
inputs: {set: Directory, model: File}
outputs:
  clipped: {type: Directory, outputSource: second/clipped}
  seen: {type: File, outputSource: look/seen}
steps:
  first: {run: clip.cwl, in: {set: set}, out: [clipped]}
  second: {run: clip.cwl, in: {set: first/clipped}, out: [clipped]}
  look: # has no container, and knows the set by its first location
    in: {set: set, model: model, after: second/clipped}
    out: [seen]
    run:
      class: CommandLineTool
      inputs: {set: Directory, model: File}
      arguments: [cat, $(inputs.set.path)/table, $(inputs.model.path)]
      stdout: seen
      outputs: {seen: stdout}
