"""Runs COUNT tasks of a command in a local HyperQueue of 64 slots: COUNT COMMAND...

It prints a line when it is ready, begins when its input ends, and prints another line when all tasks have succeeded.
"""

import importlib.metadata
import sys

from hyperqueue import Job, LocalCluster
from hyperqueue.cluster import WorkerConfig


def main(count: int, command: list[str]) -> None:
    with LocalCluster(worker_config=WorkerConfig(cores=64)) as cluster:
        client, job = cluster.client(), Job()
        print("HyperQueue", importlib.metadata.version("hyperqueue"), flush=True)
        sys.stdin.read()
        for _ in range(count):
            job.program(command)
        client.wait_for_jobs([client.submit(job)])
        print("done", flush=True)


main(int(sys.argv[1]), sys.argv[2:])
