import contextlib
import csv
import io
import json
import os
import warnings
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest import mock

import starling
from starling import download
from support import PROGRAM, TIMEOUT, Case, command_line, eventually, write


class Jobs(Case):
    def test_results_of_another_site_arrive_whole(self):
        line = "cd /o; mkdir e; echo 1 > 'a b%'; : > none; seq 400000 > big; echo 2 > z; chmod 750 z; ln -s z l; echo err >&2"
        job = self.client.run(line, output="/o", site="c", name="<b>", download="saved")
        self.assertEqual(("COMPLETED", 0, "c", "", "err\n"), (job.phase, job.exit_code, job.site, job.logs(), job.logs(stderr=True)))
        self.assertEqual(["o/a b%", "o/big", "o/none", "o/z"], job.files())
        for name in job.files():
            self.assertEqual(job.read(name), Path("saved", name).read_bytes())
        self.assertTrue(Path("saved/o/big").read_text().endswith("\n400000\n"))
        self.assertEqual(("z", 0o750, []), (os.readlink("saved/o/l"), os.stat("saved/o/z").st_mode & 0o777, os.listdir("saved/o/e")))
        self.assertEqual(job.id, self.client.job("<b>").id)
        self.assertIn("<td>&lt;b&gt;</td><td>COMPLETED</td><td>c</td>", job._repr_html_())

    def test_wrong_guesses_name_what_is_meant(self):
        for guess, hint in ((lambda: starling.run, r"starling.Client\(\).run"), (lambda: starling.map, r"starling.Executor\(\).map"),
                            (lambda: self.client.run(["true"]).state, "use phase"), (lambda: starling.nothing, "'nothing'$")):
            self.assertRaisesRegex(AttributeError, hint, guess)
        with self.assertRaisesRegex(TypeError, "path of a file"):
            starling.Executor(requirements=["six"])

    def test_charges_are_the_rows_of_the_csv(self):
        self.client.run(["sleep", "0.1"]).wait(TIMEOUT)

        def agree():  # other tests' jobs are charged meanwhile
            rows = list(csv.DictReader(command_line("charges", "--by", "user", "-o", "csv").stdout.splitlines()))
            got = {(row["month"], row["user"], row["resource"]): row["charged"] for row in self.client.charges()}
            want = {(row["month"], row["user"], row["resource"]): float(row["charged"]) for row in rows}
            has_money = any(key[2] == "monetary" for key in want)
            return has_money and got.keys() == want.keys() and all(abs(got[key] - want[key]) < 1e-5 for key in want)

        eventually(agree)
        self.assertLessEqual({row["site"] for row in self.client.charges(by="site")}, {"a", "b", "c"})
        self.assertRaisesRegex(ValueError, "neither", self.client.charges, by="month")

    def test_a_budget_that_ends_soon_is_warned_of(self):
        tomorrow = (datetime.now(timezone.utc) + timedelta(days=1)).strftime("%Y-%m-%d")
        dates = ["--period", "short", "--start", "2020-01-01", "--last-day", tomorrow]
        command_line("allocate", "proposal:ending", "9", "core-hours", *dates, "--reason", "test")
        token = command_line("token", "--user", "mia", "--proposal", "ending", "--data", os.path.expanduser("~/a")).stdout.strip()
        member = starling.Client(token=token)
        member.run(["true"])
        self.assertIn("the allocation of ending in core-hours ends on", " ".join(str(w.message) for w in self.warnings))
        warnings.simplefilter("error", starling.StarlingWarning)
        with self.assertLogs("starling"):
            member.run(["true"]).wait(TIMEOUT)

    def test_a_failure_says_why(self):
        job = self.client.run("echo oops >&2; exit 3")
        with self.assertRaisesRegex(starling.JobFailed, r"(?s)FAILED.*code 3.*oops"):
            job.wait(TIMEOUT, check=True)
        self.assertEqual(3, job.exit_code)

    def test_an_offer_is_accepted_and_cancelled(self):
        for estimates in self.client.offers(cores=2, for_="20m"), self.client.offers("sleep 600", estimate=True, cores=2):
            self.assertEqual({"EXPIRED"}, {offer.document["phase"] for offer in estimates})
            self.assertGreater(len({offer.site for offer in estimates}), 1)
        offers = self.client.offers("sleep 600", cores=2, for_="20m")
        self.assertGreater(len({offer.site for offer in offers}), 1)
        self.assertEqual(len(offers) + 1, offers._repr_html_().count("<tr>"))
        self.assertLessEqual(max(map(len, repr(offers).splitlines())), 80)
        job = offers[-1].accept()
        self.assertEqual(offers[-1].site, job.site)
        self.assertRaises(TimeoutError, job.wait, 0)
        job.cancel()
        job.cancel()
        self.assertEqual("CANCELLED", job.wait(TIMEOUT).phase)
        self.assertRaises(starling.NodeError, offers[0].accept)

    def test_the_files_of_a_cancelled_job_are_waited_for(self):
        job = self.client.run(["sh", "-c", "trap 'sleep 1; : >/o/saved; exit' TERM; echo ready; sleep 600 & wait"], output="/o")
        eventually(lambda: job.refresh().phase == "RUNNING" and job.logs())
        job.cancel()
        self.assertEqual("CANCELLED", job.wait(0).phase)
        self.assertEqual(["o/saved"], job.files())

    @mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM))
    def test_values_retries_and_a_key(self):
        values = ['a, "b"', "1..3", "# c", 7]
        array = self.client.run(["echo", "{value}"], values=values, key="python")
        self.assertEqual([f"{value}\n" for value in values], [run.logs() for run in array.wait(TIMEOUT, check=True).runs()])
        with self.assertWarnsRegex(starling.StarlingWarning, "nothing new was submitted"):
            self.assertEqual(array.id, self.client.run("false", key="python").id)
        job = self.client.run("true", retries=2, retry_on=[75, 111])
        self.assertEqual((2, [75, 111]), (job.document["retries"], job.document["retryOn"]))

    def test_a_run_is_found_before_and_after_its_turn(self):
        first = self.client.run("sleep 600")
        self.addCleanup(first.cancel)
        array = self.client.run("printenv STARLING_ARRAY_INDEX", name="my_fit", array=[3, 10], after_any=first, max_failures=1)
        run = self.client.job("my_fit_10")
        self.assertEqual((f"{array}_10", "WAITING"), (run.id, run.phase))
        later = self.client.run("true", after=run)
        first.cancel()
        later.wait(TIMEOUT, check=True)
        self.assertEqual(("10\n", "10\n"), (run.logs(), self.client.job(run.id).logs()))
        for name in ("my_fit_4", "nothing_3", "_3"):
            self.assertRaisesRegex(starling.NodeError, f"no job '{name}'", self.client.job, name)

    def test_an_array_and_a_job_after_it(self):
        array = self.client.run("echo $STARLING_ARRAY_INDEX > /o/i", array=[3, 10], output="/o")
        with contextlib.redirect_stdout(io.StringIO()) as shown:
            self.client.run("echo later", after=array, detach=False)
        self.assertEqual(("later\n", "COMPLETED"), (shown.getvalue(), array.phase))
        array.download("r")
        self.assertEqual((["3/o/i", "10/o/i"], b"10\n", "3\n"), (array.files(), array.read("10/o/i"), Path("r/3/o/i").read_text()))

    def test_a_download_can_be_a_crate(self):
        job = self.client.run("echo 1 > one", site="b", download="made", crate=True)
        with open("made/ro-crate-metadata.json") as file:
            self.assertEqual(job.provenance(), json.load(file))
        root = next(entity for entity in job.provenance()["@graph"] if entity["@id"] == "./")
        self.assertTrue(os.path.isfile("made/" + root["hasPart"]["@id"]))

    @mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM))
    def test_a_run_for_each_file_a_rerun_and_a_job_that_reads_all(self):
        write({"in/a.txt": "ok a\n", "in/b.txt": "bad\n"})
        array = self.client.run(["sh", "-c", "grep ok {file} > {stem}.out"], each="in/*.txt")
        some = self.client.run("cat /input/*/*/*.out", data=f"session:{array}", after_any=array)
        self.assertEqual(("ok a\n", "FAILED"), (some.wait(TIMEOUT, check=True).logs(), array.phase))
        write({"in/b.txt": "ok b\n"})
        with self.assertWarnsRegex(starling.StarlingWarning, "uploaded again: in/b.txt"):
            array = self.client.rerun(array, failed=True)
        self.assertEqual("ok a\nok b\n", self.client.run("cat /input/*/*/*.out", data=f"session:{array}").wait(TIMEOUT).logs())

    @mock.patch.dict(os.environ, PATH="")
    def test_a_change_and_a_rerun_take_sizes(self) -> None:
        gate = self.client.run("true", start="now+2h")
        job = self.client.run("echo $STARLING_CORES $STARLING_MEMORY_GIB $STARLING_WALLTIME_SECONDS", after_any=gate)
        self.assertRaisesRegex(starling.NodeError, "no site would run", job.change, cores=9999)
        self.assertRaises(TypeError, job.change, image="debian")
        self.assertRaises(ValueError, job.change)
        job.change(cores=2, memory="3G", for_="5m", site=iter("b"))
        gate.cancel()
        self.assertEqual(("2 3 300\n", "b"), (job.wait(TIMEOUT, check=True).logs(), job.site))
        self.assertRaises(starling.NodeError, job.change, cores=1)
        self.assertEqual("2 4 600\n", self.client.rerun(job, memory=4, for_="10m").wait(TIMEOUT, check=True).logs())

    @mock.patch.dict(os.environ, PATH="")
    def test_a_change_and_a_rerun_take_a_cost_limit(self) -> None:
        job = self.client.run("true", start="now+2h", max_cost=5)
        self.assertRaises(ValueError, job.change, max_cost=0)
        self.assertEqual(7, job.change(max_cost=7).document["maxCost"]["value"])
        job.cancel()
        again = self.client.rerun(job.wait(TIMEOUT), max_cost=9)
        self.addCleanup(again.cancel)
        self.assertEqual(9, again.document["maxCost"]["value"])

    def test_a_job_is_found_by_the_beginning_of_its_id(self) -> None:
        array = self.client.run("true", array=[7]).wait(TIMEOUT)
        run, job = array.runs()[0], self.client.run("true")
        for text, meant in (job.id[:23].upper(), job), (array.id[:23] + "_7", run), (run.id[:23], run):
            self.assertEqual(meant.id, self.client.job(text).id)
        self.assertRaisesRegex(starling.NodeError, "several jobs", self.client.job, job.id[:4])
        self.assertRaisesRegex(starling.NodeError, "there is no job", self.client.job, "ffff")

    def test_a_rerun_keeps_the_options_and_needs_no_program(self):
        first = self.client.run("printenv BAND", env={"BAND": "r"}, site="b", placement="greenest").wait(TIMEOUT)
        again = self.client.rerun(first).wait(TIMEOUT, check=True)
        kept = self.client._node.get(f"/sessions/{again.id}/submission")
        self.assertEqual((first.id, "r\n", ["b"], "greenest"), (again.document["rerunOf"], again.logs(), kept["sites"], kept["placement"]))
        self.assertRaisesRegex(starling.Error, "nothing of it has failed", self.client.rerun, first, failed=True)

        write({"t.csv": "old"})
        first = self.client.run("cat t.csv").wait(TIMEOUT)
        with self.assertWarnsRegex(starling.StarlingWarning, "as they were"):
            self.assertEqual("old", self.client.rerun(first).wait(TIMEOUT).logs())

    def test_a_request_in_a_file_at_the_picked_offer(self):
        write({"r.yaml": "executable: {kind: process, command: [echo, filed]}"})
        self.assertEqual("filed\n", self.client.run(file="r.yaml", pick="cheapest").wait(TIMEOUT).logs())

    def test_sync_writes_back_but_not_over_local_changes(self):
        write({"changed": "old", "both": "old", "sub/same": "same"})
        wait = starling.Job.wait

        def edit_and_wait(job):
            write({"both": "mine"})
            return wait(job)

        with mock.patch.object(starling.Job, "wait", edit_and_wait), self.assertRaisesRegex(starling.Incomplete, "both: it was changed"):
            self.client.run("echo new | tee changed both sub/new", workdir=".", sync=True)
        self.assertEqual(["new\n", "mine", "new\n", "same"], [Path(n).read_text() for n in ["changed", "both", "sub/new", "sub/same"]])

    def test_a_directory_that_is_not_inherited_gets_a_warning(self):
        write({"table": "raw"})
        first = self.client.run("true", workdir=".")
        with self.assertWarnsRegex(starling.StarlingWarning, "without the changes of the jobs before"):
            self.client.run("true", workdir=".", after=first).wait()
        with mock.patch("starling.client.warn") as warn:
            self.client.run("true", workdir=".", after=first, fresh_workdir=True).wait()
        warn.assert_not_called()

    def test_a_writable_input_takes_the_standard_input(self):
        write({"table": "raw", "more": " flagged"})
        original = os.dup(0)
        self.addCleanup(os.close, original)
        self.addCleanup(os.dup2, original, 0)
        with open("more") as more:
            os.dup2(more.fileno(), 0)
        with mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM)):
            job = self.client.run("cat >>/input/table", data="table:rw", stdin=True)
        job.wait()
        self.assertEqual(b"raw flagged", job.read("input/table"))

    def test_an_option_that_an_old_node_ignores_is_an_error(self):
        wishes = dict(site="b", priority="low", no_restart=True)
        self.client.run("true", gpus=0, **wishes).cancel()
        with mock.patch("starling.request.headers", return_value={"Starling-Site": "a"}):  # as if it didn't read them
            for name, value in wishes.items():
                self.assertRaisesRegex(starling.Error, f"too old for {name}", self.client.run, "sleep 600", name="old", **{name: value})
        self.assertEqual(["CANCELLED"] * 3, [job.phase for job in self.client.jobs(name="old")])

    def test_offers_that_an_old_node_holds_for_an_estimate_are_rejected(self):
        submit = self.client._submit
        with mock.patch.object(self.client, "_submit", lambda path, line, options, _: submit(path, line, options)):
            self.assertEqual({"REJECTED"}, {offer.document["phase"] for offer in self.client.offers(cores=2)})

    def test_wrong_input_says_what_is_wrong(self):
        for keywords, kind, says in [
            (dict(core=2), TypeError, "did you mean cores"),
            (dict(duration="1h"), TypeError, "did you mean for_"),
            (dict(cores=0), ValueError, "cores: 0"),
            (dict(memory=(8, 2)), ValueError, "minimum first"),
            (dict(for_=10), ValueError, "for_: 10 is not a duration"),
            (dict(start="1/2/2100"), ValueError, "start: "),
            (dict(array=5), ValueError, r"range\(5\)"),
            (dict(site=[]), ValueError, "site: "),
            (dict(env=["A"]), ValueError, "NAME=VALUE"),
            (dict(output="../r"), ValueError, "output: "),
            (dict(sync=True), ValueError, "needs workdir"),
            (dict(data="none.fits"), FileNotFoundError, "none.fits"),
            (dict(priority="high"), starling.NodeError, "low, normal or urgent"),
            (dict(cores=9999), starling.Refused, "9999"),
            (dict(pick=99), starling.Error, "no offer 99"),
        ]:
            with self.subTest(keywords), self.assertRaisesRegex(kind, says):
                self.client.run(["true"], **keywords)


class Downloads(Case):
    def test_sync_leaves_no_table_half_written(self) -> None:
        names = ["a.ms/ANTENNA/table.dat", "a.ms/table.dat", "a.ms/table.f0", "log"]
        write(dict.fromkeys(names, "old"))
        sent, entries = starling.upload.directory("."), [download.Result("f", "work/" + name) for name in names]
        results = mock.Mock(content=lambda entry: [b"new"], entries=[*entries, download.Result("f", "work/damaged", 3, "0" * 64)])
        results.originals = dict
        self.assertRaisesRegex(starling.Incomplete, "wrong checksum", download.write_back, results, ".", sent)
        self.assertEqual(["old"] * 4, [Path(name).read_text() for name in names])
        write({names[0]: "mine"})
        results.entries = entries
        self.assertRaisesRegex(starling.Incomplete, "a.ms stays as it is", download.write_back, results, ".", sent)
        self.assertEqual(["mine", "old", "old", "new"], [Path(name).read_text() for name in names])
        self.assertEqual(["a.ms", "log"], sorted(os.listdir()))

    def test_nothing_is_saved_outside_the_directory_or_with_a_wrong_checksum(self):
        results = mock.Mock(content=lambda entry: [b"x"], entries=[
            download.Result("f", "../up"), download.Result("l", "link", target=".."), download.Result("f", "link/through"),
            download.Result("f", "damaged", 1, "0" * 64), download.Result("o", "socket", reason="it is a socket"),
            download.Result("f", "good"),
        ])
        with self.assertRaisesRegex(starling.Incomplete, "4 of the results"):
            download.download(results, "into")
        self.assertEqual((["into"], ["good", "link"]), (os.listdir(), sorted(os.listdir("into"))))
