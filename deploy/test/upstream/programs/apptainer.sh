from_conda apptainer==1.4.5
