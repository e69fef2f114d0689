from_conda cromwell==89
