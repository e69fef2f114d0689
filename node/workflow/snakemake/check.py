"""Prints why run_snakemake.py doesn't work with the Snakemake that is installed, and fails then.

It loads none of the modules: that can take longer than a client waits.
"""

import re
import sys
from importlib.metadata import PackageNotFoundError, version
from importlib.util import find_spec


def objection() -> str:
    try:
        installed = version("snakemake")
    except PackageNotFoundError:
        return "python3 doesn't have the module snakemake"
    numbers = [int(n) for n in re.findall(r"\d+", installed)[:2]]
    if not [7, 21] <= numbers < [10]:
        return "it has the version %s, and Starling runs those from 7.21 to 9" % installed
    if not find_spec("tes"):
        return "Python's py-tes isn't installed"
    if numbers >= [8] and not find_spec("snakemake_executor_plugin_tes"):
        return "the version %s needs snakemake-executor-plugin-tes, which isn't installed" % installed
    return ""


if __name__ == "__main__":
    why = objection()
    print(why)
    sys.exit(bool(why))
