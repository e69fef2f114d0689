from_pypi mpich==5.0.2 mpi4py==4.1.2 distributed==2026.8.0
