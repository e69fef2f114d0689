# cwltool, Snakemake and Toil, as docs/configure/workflows.md installs them. pip chooses the version of py-tes.
from_pypi cwltool==3.3.20260925135507 toil[cwl]==9.6.0 snakemake==9.27.2 snakemake-executor-plugin-tes==0.1.3
from_pypi --no-deps toil-batch-system-tes==2.0.0
# For Toil's client of WES.
from_pypi wes-service==5.0
