"""Starling puts this module into a job's PYTHONPATH, so that printed lines reach the log at once and survive a stop.

PYTHONUNBUFFERED would mix the lines of programs that print together, and drop the rest of a short write.
Any version of Python may import this, so it uses no newer syntax than Python 2 has.
"""

import io
import os
import stat
import sys

MYPY = False
if MYPY:  # importing typing would slow every start
    from typing import Any  # noqa: F401


class _Log(io.BufferedWriter):
    """A signal's handler may print while a line is being flushed, which a BufferedWriter answers with RuntimeError."""

    def write(self, data):
        # type: (Any) -> int
        try:
            return io.BufferedWriter.write(self, data)
        except RuntimeError as error:
            if "reentrant" not in str(error):
                raise
        rest = bytes(data)
        size = len(rest)
        while rest:
            rest = rest[os.write(1, rest):]
        return size

    def flush(self):
        # type: () -> None
        try:
            io.BufferedWriter.flush(self)
        except RuntimeError as error:
            if "reentrant" not in str(error):
                raise


io.RawIOBase.register(_Log)  # or NumPy refuses to save to a pipe


def _is_stdout(path):
    # type: (str) -> bool
    try:
        return os.path.samestat(os.fstat(1), os.stat(path))
    except OSError:
        return False


def _prints_to_log():
    # type: () -> bool
    """A script's own pipes and files keep their buffer: `| head` would break the pipe, and filters would be slow."""
    first_process = os.getsid(0) or 1
    inherited = _is_stdout("/proc/%d/fd/1" % first_process) and not stat.S_ISREG(os.fstat(1).st_mode)
    return inherited or _is_stdout(os.environ.get("_STARLING_LOG", ""))


def _flush_by_line():
    # type: () -> None
    old = sys.stdout
    old.flush()
    raw = io.FileIO(1, "wb", closefd=False)
    raw.name = "<stdout>"
    new = io.TextIOWrapper(_Log(raw), old.encoding, old.errors, "\n", line_buffering=True)
    setattr(new, "mode", "w")
    setattr(sys, "__stdout__", new)
    sys.stdout = new


def _leave_path():
    # type: () -> None
    """A script that adds to an empty PYTHONPATH may leave an empty entry, and so rely on the working directory.

    Another script may avoid that entry, so the directory comes last, where it hides no module.
    """
    here = os.path.dirname(__file__)
    sys.path[:] = [entry for entry in sys.path if entry != here]
    if os.pathsep not in os.environ.get("PYTHONPATH", ""):
        return
    try:
        sys.path += [os.getcwd(), ""]  # the first outlasts a chdir, and the second follows it
    except OSError:  # the directory has been removed
        pass


if isinstance(getattr(sys.stdout, "buffer", None), io.BufferedWriter) and not sys.stdout.isatty() and _prints_to_log():
    _flush_by_line()
_leave_path()

# Make way for the installation's own module of this name, once: a job within a job may have two copies of this one.
if not hasattr(sys, "_starling_hinted"):
    setattr(sys, "_starling_hinted", True)
    _self = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ImportError as error:
        if __name__ not in str(error):
            raise
    finally:
        sys.modules.setdefault(__name__, _self)
