"""The part of py-tes that Snakemake and Toil call. Debian has no package of it.

It imitates py-tes 0.4.2, which the engines' plugins require, and reads as strictly: a field
that TES 0.4 doesn't know is an error, as is a time or a number that can't be read.
"""

from tes import models
from tes.client import HTTPClient
from tes.models import Executor, Input, Output, Resources, Task

__all__ = ["Executor", "HTTPClient", "Input", "Output", "Resources", "Task", "models"]
