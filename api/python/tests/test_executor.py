import concurrent.futures
import importlib
import os
import pickle
import sys
import time
import xml.dom.minidom

import starling
from support import TIMEOUT, Case, eventually, write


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
