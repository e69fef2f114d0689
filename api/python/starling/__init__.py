"""Run commands and Python functions at the sites of a Starling federation.

    client = starling.Client()
    job = client.run(["python3", "fit.py"], cores=4).wait()

    with starling.Executor(cores=2) as pool:
        fluxes = list(pool.map(measure, fields))
"""

from typing import TYPE_CHECKING

from .client import Client
from .errors import Error, Incomplete, JobFailed, LoginError, NodeError, NothingNew, Refused, StarlingWarning, Unreachable
from .executor import Executor
from .job import Job, Offer
from .options import Options
from .tables import Table

__version__ = "0.1.0"

__all__ = [
    "Client", "Error", "Executor", "Incomplete", "Job", "JobFailed", "LoginError", "NodeError", "NothingNew", "Offer", "Options",
    "Refused", "StarlingWarning", "Table", "Unreachable",
]

if not TYPE_CHECKING:  # a type checker would take any name for one that exists
    def __getattr__(name: str) -> object:
        owner = "Executor" if name in ("map", "submit") else "Client"
        hint = f"; use starling.{owner}().{name}" if not name.startswith("_") and hasattr(globals()[owner], name) else ""
        raise AttributeError(f"module 'starling' has no attribute {name!r}{hint}")
