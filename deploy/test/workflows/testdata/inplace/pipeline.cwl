cwlVersion: v1.2
class: Workflow
requirements: {StepInputExpressionRequirement: {}}
inputs: {set: Directory, model: File}
outputs:
  clipped: {type: Directory, outputSource: second/clipped}
  seen: {type: File, outputSource: look/seen}
  used: {type: File, outputSource: look/model}
steps:
  first: {run: clip.cwl, in: {set: {source: set, valueFrom: $(self)}}, out: [clipped]}
  second: {run: clip.cwl, in: {set: first/clipped, after: look/seen}, out: [clipped]}
  look: # has no container, and knows the set by its first location
    in: {set: set, model: model, after: first/clipped}
    out: [seen, model]
    run:
      class: CommandLineTool
      inputs: {set: Directory, model: File}
      arguments: [cat, $(inputs.set.path)/table, $(inputs.model.path)]
      stdout: seen
      outputs: {seen: stdout, model: {type: File, outputBinding: {outputEval: $(inputs.model)}}}
