"""The keywords table and unless_exists."""

import json
import os
from pathlib import Path
from unittest import mock

import starling
from support import PROGRAM, TIMEOUT, Case, write


class Products(Case):
    def setUp(self) -> None:
        super().setUp()
        variables = mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM))
        variables.start()
        self.addCleanup(variables.stop)

    def test_a_table_makes_a_run_for_each_row(self) -> None:
        write({"targets.csv": "name,ra\nM31,010.70\nM33,23.5\n"})
        job = self.client.run(["echo", "{ra}", "{name}"], table=Path("targets.csv")).wait(TIMEOUT, check=True)
        self.assertEqual("1: 010.70 M31\n2: 23.5 M33\n", job.logs())

    def test_only_what_is_new_gets_a_run(self) -> None:
        def run() -> starling.Job:
            return self.client.run(["echo", "{value}"], name="new", values=["a", "b"], unless_exists="home:made/{value}")

        write({"made/a": "", "b": ""})
        self.client.cp("made", "home:", recursive=True)
        self.assertEqual("1: b\n", run().wait(TIMEOUT, check=True).logs())
        self.client.cp("b", "home:made/")
        self.warnings.clear()
        self.assertRaisesRegex(starling.NothingNew, "^nothing is new; left out: 2 whose product exists$", run)
        self.assertEqual([], [w.message for w in self.warnings if w.category is starling.StarlingWarning])

        request = self.client.request(["echo", "{value}"], values=["a", "b"], unless_exists="home:made/{value}")
        write({"request.json": json.dumps(request)})
        self.assertRaises(starling.NothingNew, self.client.run, file="request.json")

    def test_neither_keyword_is_ignored(self) -> None:
        for keyword in "table", "unless_exists":
            self.assertRaisesRegex(ValueError, f"{keyword}: it is empty", self.client.run, "true", **{keyword: ""})
            self.assertRaisesRegex(TypeError, "a keyword of Client.run", self.client.offers, "true", **{keyword: "x"})
