from typing import Any

step: Any = globals()["snakemake"]

with open(step.output[0], "w") as catalogue:
    for image in step.input:
        with open(image + "/pixels") as pixels:
            print(image, pixels.read().split()[-1], step.params.unit, step.config["epoch"], file=catalogue)
