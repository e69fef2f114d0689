"""Lists mean the same in a file, in Python, and in any iterable."""

import os
import re
from pathlib import Path
from unittest import mock
from urllib.parse import unquote

import starling
from support import PROGRAM, TIMEOUT, Case, command_line, printed, write

FILES = ["sets/x.ms/table.dat", "sets/x.ms/table.f0", "sets/y.ms/table.dat", "n1/p.fits", "n2/q.fits", "m #1", "m", "'m'", "[m]", "../far"]

# The lines of sets/list, the same as a list in Python, and the names that get a run or else a part of the error.
LISTS = [
    ("sets/x.ms\nsets/y.ms/", ["sets/x.ms", Path("sets/y.ms")], ["x.ms", "y.ms"]),
    ("sets/x.ms", ["sets/x.ms"], ["x.ms"]),
    ("n1\nn2", ["n1", "n2"], ["n1", "n2"]),
    ("n1/p.fits\nn2/*.fits # all", ["n1/p.fits", "n2/*.fits"], ["p.fits", "q.fits"]),
    ("\"sets/x.ms\",\r\n 'sets/y.ms' # it's good", ["sets/x.ms\n", b"sets/y.ms"], ["x.ms", "y.ms"]),
    ("# night 1\nsets/x.ms\t#flagged\n\nsets/y.ms  # 2 # 3", ["sets/*.ms"], ["x.ms", "y.ms"]),
    ("sets/x.ms\n../here/sets/x.ms/\nlink/x.ms\n~/here/sets/x.ms", ["sets/x.ms", "link/x.ms", "~/here/sets/x.ms"], ["x.ms"]),
    ("~/far", ["~/far"], ["far"]),
    ("'~/f*'", ["~/f*"], ["far"]),
    ("'m'\n[m]\nm #1\nm #1 # again", ["'m'", "[m]", "m #1"], ["'m'", "[m]", "m #1"]),
    ("x.ms\ny.ms", ["@sets/list"], ["x.ms", "y.ms"]),
    ("home:a #1 # good\n'home:b # 2'", ["home:a #1", "home:b # 2"], ["a #1", "b # 2"]),
    ("m\nx.ms", ["@sets/list"], "x.ms (line 2) is beside the list"),
    ("m\nsets/z.ms", ["m", "sets/z.ms"], "no file here matches sets/z.ms"),
    ("m\n''", ["m", ""], "is empty"),
    ("# none", [], "names no file"),
]


def names(request: dict) -> list[str]:
    timing = request["schedule"]["timing"]
    items = [item for source in timing.get("sources") or [timing["each"]] for item in source["items"]]
    return [unquote(Path(item.partition("#")[0]).name) for item in items]


class Lists(Case):
    def setUp(self) -> None:
        super().setUp()
        write({name: name for name in FILES})
        os.symlink("sets", "link")
        variables = mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM), HOME=os.path.abspath(".."))
        variables.start()
        self.addCleanup(variables.stop)

    def test_both_clients_make_the_same_runs(self) -> None:
        typed = ["run", "--print-request", "--each", "@sets/list", "true"]
        for lines, values, wanted in LISTS:
            write({"sets/list": lines})
            with self.subTest(lines=lines):
                if isinstance(wanted, str):
                    done = command_line(*typed, check=False)
                    self.assertEqual((2, True), (done.returncode, wanted in done.stderr), done.stderr)
                else:
                    self.assertEqual(wanted, names(printed(*typed)))
            for each in values, iter(values):
                with self.subTest(each=values):
                    if isinstance(wanted, str):
                        self.assertRaisesRegex((ValueError, starling.Error), re.escape(wanted), self.client.request, "true", each=each)
                    else:
                        self.assertEqual(wanted, names(self.client.request("true", each=each)))

    def test_a_single_directory_stands_for_its_entries(self) -> None:
        for each in "n1", Path("n1"), ["n1"]:
            self.assertEqual(["p.fits"], names(self.client.request("true", each=each)))
        self.assertEqual(1, sum("a run for each entry" in str(w.message) for w in self.warnings))
        write({"1.4GHz/r.fits": "r"})
        self.assertEqual(["r.fits"], names(self.client.request("true", each=["1.4GHz"])))

    def test_the_items_of_a_list_can_say_how_they_are_mounted(self) -> None:
        for suffix in ":/sky", ":rw", ":/sky:rw", ":rw,keep":
            self.assertEqual(printed("run", "--print-request", "--each", "sets/*.ms" + suffix, "true"),
                             self.client.request("true", each=["sets/x.ms" + suffix, "sets/y.ms" + suffix]))

    def test_any_iterable_is_read_once(self) -> None:
        lists = dict(data=["n1/p.fits", "n2"], output=["/a", "/b"], env=["A=1"], attribute=["band=L"], array=[1, 5], notify=["mailto:"])
        iterators = {name: iter(values) for name, values in lists.items()}
        self.assertEqual(self.client.request("true", **lists), self.client.request(iter(["true"]), **iterators))
        self.assertEqual("b", self.client.run("true", site=iter("b")).wait(TIMEOUT, check=True).site)
        with starling.Executor(data=Path("n1").glob("*")) as pool:
            self.assertEqual([["p.fits"]] * 2, [pool.submit(os.listdir, "/input").result(TIMEOUT) for _ in range(2)])
        self.assertRaises(TypeError, self.client.request, ["ls", Path().glob("*")])
        self.assertWarnsRegex(starling.StarlingWarning, "data: .* nothing", self.client.request, "true", data=Path().glob("*.none"))

    def test_empty_values_are_refused(self) -> None:
        for keywords in dict(each=""), dict(each="n1", site=[]), dict(after=[" "]), dict(data="session:"):
            with self.subTest(keywords), self.assertRaisesRegex((ValueError, starling.Error), "is empty"):
                self.client.request("true", **keywords)
        self.assertEqual(self.client.request("true"), self.client.request("true", resume=""))
        self.assertRaisesRegex(starling.NodeError, "is empty", self.client.rerun, "")
        self.assertRaisesRegex(ValueError, "is empty", self.client.jobs, name="")

    def test_files_go_to_a_home_and_back(self) -> None:
        self.client.cp(Path("sets").glob("*.ms"), "home:kept/", recursive=True)
        self.client.cp("m #1", "home:kept/")
        listed = self.client.ls("home:kept")
        self.assertEqual(["home@a:kept/m #1", "home@a:kept/x.ms/", "home@a:kept/y.ms/"], listed)
        job = self.client.run(["find", "{file}", "-type", "f", "!", "-name", "*.f0"], each=listed).wait(TIMEOUT, check=True)
        self.assertEqual("1: /input/m #1\n2: /input/x.ms/table.dat\n3: /input/y.ms/table.dat\n", job.logs())
        self.client.cp(listed[0], Path("-back:1"))
        self.assertEqual("m #1", Path("-back:1").read_text())
        self.assertRaisesRegex(starling.Error, "is a directory; recursive=True", self.client.rm, "home:kept")
        self.client.rm(listed, recursive=True)
        self.assertEqual([], self.client.ls("home:kept"))

    def test_a_directory_of_results_is_one_item(self) -> None:
        made = self.client.run("mkdir x.ms y.ms; touch x.ms/a x.ms/b y.ms/a").wait(TIMEOUT, check=True)
        job = self.client.run(["echo", "{name}"], each=[f"session:{made.id}/{name}" for name in ("x.ms", "y.ms")])
        self.assertEqual("1: x.ms\n2: y.ms\n", job.wait(TIMEOUT, check=True).logs())

    def test_the_only_item_is_a_folder_of_results(self) -> None:
        made = self.client.run("mkdir sub; touch sub/a sub/b").wait(TIMEOUT, check=True)
        job = self.client.run(["echo", "{name}"], each=[f"session:{made.id}/sub"])
        self.assertEqual("1: a\n2: b\n", job.wait(TIMEOUT, check=True).logs())

    def test_cp_keeps_files_on_demand(self) -> None:
        write({"kept": "first"})
        self.client.cp("kept", "home:flags/")
        write({"kept": "older"})
        os.utime("kept", (0, 0))
        self.client.cp("kept", "home:flags/", no_clobber=True)
        self.client.cp("kept", "home:flags/", update=True)
        self.client.cp("home:flags/kept", ".")
        self.assertEqual("first", Path("kept").read_text())
