"""Runs COUNT tasks of a command in a local HyperQueue of 64 slots: COUNT COMMAND...

It prints a line when it is ready, begins when its input ends, and prints another line when all tasks have succeeded.
"""

import importlib.metadata
import os
import sys

from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig


def main(count: int, command: list[str]) -> None:
    lines = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)  # HyperQueue prints tables
    with LocalCluster(worker_config=WorkerConfig(cores=64)) as cluster:
        client, job = cluster.client(), Job()
        print("HyperQueue", importlib.metadata.version("hyperqueue"), file=lines)
        sys.stdin.read()
        for _ in range(count):
            job.program(command)
        client.wait_for_jobs([client.submit(job)])
        print("done", file=lines)


main(int(sys.argv[1]), sys.argv[2:])
