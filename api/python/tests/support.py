"""These tests need the nodes and the variables that `go test ./deploy/test/python` gives them."""

import json
import os
import subprocess
import tempfile
import time
import unittest
import warnings
from pathlib import Path

import starling

PROGRAM = os.environ["TEST_PROGRAM"]
TIMEOUT = 300


def command_line(*arguments, check=True):
    done = subprocess.run([PROGRAM, *arguments], capture_output=True, text=True, stdin=subprocess.DEVNULL)
    assert not check or done.returncode == 0, done.stderr
    return done


def printed(*arguments):
    return json.loads(command_line("--format=json", *arguments).stdout)


def eventually(condition):
    deadline = time.monotonic() + TIMEOUT
    while not (found := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return found


def write(files):
    for name, content in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(content)


class Case(unittest.TestCase):
    """Each test has a client, an empty current directory, and the list of the warnings that it has caused."""

    maxDiff = None

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.mkdir(Path(directory.name, "here"))
        os.chdir(Path(directory.name, "here"))
        recording = warnings.catch_warnings(record=True)
        self.warnings = recording.__enter__()
        self.addCleanup(recording.__exit__, None, None, None)
        warnings.simplefilter("always", starling.StarlingWarning)
        self.client = starling.Client()
