from_pypi mpich==5.0.2 mpi4py==4.1.2
