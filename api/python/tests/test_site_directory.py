"""Jobs that work in a directory at the site."""

import os
import uuid
from pathlib import Path
from unittest import mock

import starling
from support import PROGRAM, Case, write


class SiteDirectory(Case):
    def setUp(self):
        super().setUp()
        path = mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM) + os.pathsep + os.environ["PATH"])
        path.start()
        self.addCleanup(path.stop)
        self.place = f"home:{uuid.uuid4()}/"
        write({"log": "raw\n"})
        self.client.cp("log", self.place)
        os.remove("log")

    def test_jobs_and_calls_share_it(self):
        def append(name):
            with open("log", "a") as log:
                print(name, file=log)

        first = self.client.run("echo flagged >> log", workdir=self.place)
        self.assertEqual(self.client.run("grep flagged log", workdir=self.place, after=first).wait().phase, "COMPLETED")
        with starling.Executor(workdir=self.place) as pool:
            list(pool.map(append, ["a", "b"]))
        self.client.cp(self.place + "log", ".")
        self.assertEqual(sorted(Path("log").read_text().split()), ["a", "b", "flagged", "raw"])
        self.assertEqual([str(warning.message) for warning in self.warnings], [])

    def test_script_only_leaves_the_command_as_it_is(self):
        write({"copy": "local\n"})
        self.assertEqual(self.client.run("cp log copy", workdir=self.place, script_only=True).wait().phase, "COMPLETED")
        self.client.cp(self.place + "copy", "fetched")
        self.assertEqual(Path("fetched").read_text(), "raw\n")

    def test_its_files_are_not_synced(self):
        for keywords in {"sync": True}, {"download": "."}:
            with self.assertRaisesRegex(ValueError, "stay in home:"):
                self.client.run("true", workdir=self.place, **keywords)
