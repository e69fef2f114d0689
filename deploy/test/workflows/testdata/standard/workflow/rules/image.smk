rule image:
    input: lambda wildcards: config["data"] + "/" + wildcards.field + ".ms"
    output: directory("results/{field}.image")
    log: "logs/never-written-{field}.log"
    threads: 9
    shell: "mkdir {output} {output}/empty && sort -n {input}/table >{output}/pixels"

rule catalogue:
    input: expand("results/{field}.image", field=FIELDS)
    output: "results/catalogue.txt"
    params: unit=UNIT
    script: "../scripts/catalogue.py"
