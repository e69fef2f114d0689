"""A script for a Python that has cloudpickle: its own classes travel both ways, and cloudpickle goes along."""

import sys
from dataclasses import dataclass

import starling


@dataclass
class Source:
    flux: float


class Faint(Exception):
    pass


def brighten(source):
    if source.flux < 1:
        raise Faint(sys.modules["cloudpickle"].__file__)
    return Source(source.flux * 2)


with starling.Executor() as pool:
    bright, faint = pool.submit(brighten, Source(2)), pool.submit(brighten, Source(0))
assert bright.result() == Source(4), bright.result()
assert isinstance(faint.exception(), Faint) and "calls.zip" in str(faint.exception()), faint.exception()
