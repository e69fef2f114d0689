import concurrent.futures
import glob
import importlib
import os
import pickle
import shutil
import subprocess
import sys
import time
import xml.dom.minidom
from unittest import mock

import starling
from support import PROGRAM, TIMEOUT, Case, eventually, write


class Executors(Case):
    def test_a_thousand_calls_are_one_array(self):
        offset = 1
        with starling.Executor() as pool:
            squares = pool.map(lambda x, y: x * y + offset, range(1000), range(1000), chunksize=300, timeout=TIMEOUT)
            self.assertEqual([x * x + 1 for x in range(1000)], list(squares))
            self.assertEqual([], list(pool.map(abs, [])))
        [array] = pool.jobs
        self.assertEqual(("COMPLETED", 4), (array.phase, len(array.runs())))
        self.assertRaises(RuntimeError, pool.submit, abs, 1)

    @mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM))
    def test_a_map_of_one_run_takes_the_options_of_arrays(self):
        write({"field0": "flux"})
        for options in {"data": "field{index}"}, {"data": "field0", "max_failures": 2}:
            with starling.Executor(**options) as pool:
                self.assertEqual(["flux"], list(pool.map(lambda name: open(name).read(), ["/input/field0"], timeout=TIMEOUT)))

    def test_modules_beside_a_script_in_the_parent_directory_go_along(self):
        script = "import beam, starling; print(starling.Executor().submit(beam.width).result())"
        write({"../beam.py": "def width(): return 7", "../fit.py": script})
        self.assertEqual(b"7\n", subprocess.check_output([sys.executable, "../fit.py"], timeout=TIMEOUT))

    def test_own_modules_go_along_and_their_exceptions_come_back(self):
        write({"survey/flux.py": "class Faint(Exception): pass\ndef measure(x):\n    if x < 0: raise Faint(x)\n    return 2 * x\n"})
        sys.path.append(os.getcwd())
        self.addCleanup(sys.path.pop)
        flux = importlib.import_module("survey.flux")
        with starling.Executor(max_workers=1) as pool:
            results = pool.map(flux.measure, [1, -2], timeout=TIMEOUT)
            self.assertEqual(2, next(results))
            with self.assertRaises(flux.Faint) as raised:
                next(results)
        self.assertEqual((-2,), raised.exception.args)
        self.assertIn("raise Faint(x)", str(raised.exception.__cause__))

    def test_local_functions_are_sent_with_what_they_use(self):
        def factorial(n, *, one=1):
            return n * factorial(n - 1) if n else one

        class Local:
            pass

        with starling.Executor() as pool:
            future = pool.submit(lambda: [factorial(n) for n in (3, 4)] + [xml.dom.minidom.parseString("<a/>").firstChild.tagName])
            self.assertEqual([6, 24, "a"], future.result(TIMEOUT))
            self.assertRaisesRegex(pickle.PicklingError, "install cloudpickle", pool.submit, repr, Local())

    def test_calls_that_return_nothing_say_why(self):
        with starling.Executor() as pool:
            killed, unpicklable = pool.submit(os._exit, 7), pool.submit(open, "/dev/null")
            self.assertRaisesRegex(starling.JobFailed, "exit status 7", killed.result, TIMEOUT)
            self.assertRaisesRegex(TypeError, "pickle", unpicklable.result, TIMEOUT)
        self.assertRaises(starling.Refused, starling.Executor(cores=9999).submit, abs, 1)

    def test_cancelling_stops_the_jobs(self):
        with self.assertRaises(KeyboardInterrupt), starling.Executor() as pool:
            future = pool.submit(time.sleep, 600)
            self.assertTrue(future.cancel())
            self.assertEqual({future}, concurrent.futures.wait([future], TIMEOUT).done)
            pool.map(time.sleep, [600, 600])
            raise KeyboardInterrupt
        eventually(lambda: [job.phase for job in pool.jobs] == ["CANCELLED"] * 2)

    def test_an_array_that_is_cancelled_elsewhere_fails_its_calls(self):
        with starling.Executor(max_workers=1) as pool:
            results = pool.map(time.sleep, [600, 600], timeout=TIMEOUT)
            pool.jobs[0].cancel()
            self.assertRaisesRegex(starling.JobFailed, "CANCELLED", next, results)

    def own_module(self, name, files):
        write(files)
        sys.path.append(os.getcwd())
        self.addCleanup(sys.path.pop)
        return importlib.import_module(name)

    def test_files_that_a_function_writes_are_results(self):
        write({"table": "1 2 3"})
        with starling.Executor(data="table", storage=2) as pool:
            pool.submit(shutil.copy, "input/table", "spectrum.txt").result(TIMEOUT)
        [job] = pool.jobs
        self.assertEqual([b"1 2 3"] * 2, [job.read("./spectrum.txt"), job.read("work/spectrum.txt")])
        self.assertRaises(starling.NodeError, job.read, "absent")
        job.download("got")
        self.assertEqual(["spectrum.txt"], os.listdir("got/work"))

    def test_a_function_finds_its_data_by_walking_its_directory(self):
        def walk():
            return [os.path.join(top, name) for top, _, names in os.walk(".") for name in names if name.endswith(".vot")]

        write({"table.vot": "1", "night/a.vot": "2"})
        with starling.Executor(data=["table.vot", "night:/data/raw"]) as pool:
            self.assertEqual(["./data/raw/night/a.vot", "./input/table.vot"], sorted(pool.submit(walk).result(TIMEOUT)))
            self.assertRaises(OSError, pool.submit(os.remove, "data/raw/night/a.vot").result, TIMEOUT)
        pool.jobs[0].download("got")
        self.assertEqual([], glob.glob("got/work/*"))

    def test_a_function_that_names_the_link_to_results_has_it(self):
        first = starling.Client().run(["touch", "x"]).wait()
        with starling.Executor(data=f"session:{first.id}:/in") as pool:
            named = pool.submit(lambda: len(glob.glob(os.path.join("/in/*", ".work", "x"))))
            other = pool.submit(lambda: os.listdir(glob.glob("/in/*")[0]))
            self.assertEqual([1, ["x"]], [named.result(TIMEOUT), other.result(TIMEOUT)])

    def test_each_run_gets_only_its_own_arguments(self):
        def received(cutout):
            return len(cutout), sum(entry.stat().st_size for entry in os.scandir("/starling-calls")) >> 20

        with starling.Executor() as pool:
            got = list(pool.map(received, map(os.urandom, [1 << 20, 1, 2, 2 << 20]), timeout=TIMEOUT))
        self.assertEqual([(1 << 20, 1), (1, 0), (2, 0), (2 << 20, 2)], got)

    def test_a_package_has_its_data_files_and_its_variables(self):
        beams = self.own_module("beams", {"beams/tables/width": "7.5", "beams/.env": "", "beams/late.py": "N = 1", "beams/__init__.py": """
import logging
from pathlib import Path
HERE, log = Path(__file__).parent, logging.getLogger()
GAIN = 1.0
BANDS = {"L": 1}
SCALE = abs(-2)
class Limits:
    flux = 1
def state():
    from . import late
    return (HERE / "tables/width").read_text(), GAIN, BANDS, ADDED, late.N
"""})
        beams.GAIN, beams.BANDS["S"], beams.ADDED, beams.SCALE, beams.Limits.flux = 2.5, 2, "new", 3, 4
        importlib.import_module("beams.late").N = 5
        self.assertEqual(beams.state(), starling.Executor().submit(beams.state).result(TIMEOUT))
        self.assertRegex("\n".join(str(w.message) for w in self.warnings), r"(?s)beams/.env.* for beams.Limits, beams.SCALE: ")

    def test_exceptions_keep_their_class_and_message(self):
        faults = self.own_module("faults", {"faults.py": """
import threading
class TwoArguments(Exception):
    def __init__(self, field, rms):
        super().__init__(f"{field}:\\nrms {rms}")
        self.rms, self.lock = rms, threading.Lock()
class Prefixed(OSError):
    def __init__(self, field):
        super().__init__("bad field " + field)
def make(i):
    return [TwoArguments("M31", 3), Prefixed("M33"), FileNotFoundError(2, "gone", "a.ms")][i]
def fail(i):
    raise make(i)
"""})
        with starling.Executor() as pool:
            raised = [future.exception(TIMEOUT) for future in [pool.submit(faults.fail, i) for i in range(3)]]
        self.assertEqual([(type(e), str(e)) for e in map(faults.make, range(3))], [(type(e), str(e)) for e in raised])
        self.assertEqual((3, "a.ms"), (raised[0].rms, raised[2].filename))
