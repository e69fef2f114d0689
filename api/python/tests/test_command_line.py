"""The package and `starling run` must not drift apart."""

import io
import os
import re
import shlex
import tarfile
from datetime import datetime, timedelta, timezone
from pathlib import Path
from unittest import mock
from urllib.request import urlopen

import starling
from support import PROGRAM, TIMEOUT, Case, command_line, printed, write

# Flags and keywords that say the same, and a command.
SAME = [
    ("", {}, "echo hello"),
    ("--name fit --cores 2:4 --memory 1500M -e A=1 -e B=x=y --max-cost 2.5", dict(
        name="fit", cores=(2, 4), memory="1500M", env={"A": 1, "B": "x=y"}, max_cost=2.5), "true"),
    ("--memory :4GB --gpus a100:2 --attribute band=L", dict(memory=(None, "4GB"), gpus="a100:2", attribute={"band": "L"}), "true"),
    ("--gpus 1 --gpu-model V100 --machines 2 --mpi --ranks 3", dict(gpus=1, gpu_model="V100", machines=2, mpi=True, ranks=3), "true"),
    ("--dask --gpus 0", dict(dask=True, gpus=0, mpi=False, image=None), "true"),
    ("--for 90m --start '2100-01-02 18:00'", dict(for_=timedelta(minutes=90), start=datetime(2100, 1, 2, 18)), "true"),
    ("--for 2:30:05 --start 2100-01-02T16:00:00Z/PT2H", dict(for_="2:30:05", start="2100-01-02T18:00+02:00/PT2H"), "true"),
    ("--array 0-8:2", dict(array=range(0, 10, 2)), "true"),
    ("--notify mailto: --notify a@h.example --notify https://h.example/x@y", dict(
        notify=["mailto:", "a@h.example", "https://h.example/x@y"]), "true"),
    ("--notify mailto: --notify-on BEGIN,fail", dict(notify="mailto:", notify_on=["BEGIN", "fail"]), "true"),
    ("--array 1,5", dict(array=[1, 5]), "true"),
    ("", {}, "python3 fit.py --table=t.csv -o old.out @list.txt 'in=[sub/a.txt,t.csv]'"),
    ("", {}, "python3 sub ../outside.txt 'cat t.csv > old.out' test"),
    ("--output /output", dict(output="/output"), "sort -o output/sorted t.csv"),
    ("--image debian:12", dict(image="debian:12"), "python3 fit.py"),
    ("--image debian:12", dict(image="debian:12"), "job.sh 1"),
    ("--image local.sif", dict(image=Path("local.sif")), "true"),
    ("--image '/images/a b.sif'", dict(image="/images/a b.sif"), "true"),
    ("", {}, "./job.sh t.csv"),
    ("--workdir .", dict(workdir="."), "job.sh ../outside.txt"),
    ("--workdir sub", dict(workdir="sub"), "sub/inner.sh"),
    ("--workdir . --output results --storage 3", dict(workdir=Path("."), output="results", storage=3), "true"),
    ("--workdir sub --storage 2:5", dict(workdir="sub", storage=(2, 5)), "true"),
    ("--storage 2", dict(storage=2), "true"),
    ("--workdir sub --storage 1", dict(workdir="sub", storage=1), "true"),
    ("--output /a --output b --storage 2", dict(output=["/a", "b"], storage=2), "true"),
    ("--output /o=s3://b/fit --output /p/t.csv=https://h.example/u.csv --output r=s3://b/r/", dict(
        output=["/o=s3://b/fit", "/p/t.csv=https://h.example/u.csv", "r=s3://b/r/"]), "true"),
    ("--data t.csv --data sub --data sub:/other", dict(data=[Path("t.csv"), "sub", "sub:/other"]), "true"),
    ("--data ska:obs/a.fits:/sky --data 'https://h.example/t.vot#size=5' --data s3+https://h.example/b/k/x", dict(
        data=["ska:obs/a.fits:/sky", "https://h.example/t.vot#size=5", "s3+https://h.example/b/k/x"]), "true"),
    ("--data 'home:/a b/50%.csv:/in' --data pub@UK:d/ --output r=home:fit/", dict(
        data=["home:/a b/50%.csv:/in", "pub@UK:d/"], output="r=home:fit/"), "true"),
    ("--data 'ivo://a/b?c#pos=CIRCLE 1 2 3&band=1 2'", dict(data="ivo://a/b?c#pos=CIRCLE 1 2 3&band=1 2"), "true"),
]


def unpacked(request):
    """Replace the checksums of uploads by what is in them: the two write different bytes of the same tree."""
    for data in request.get("data", []):
        if found := re.fullmatch(r"starling://\w+(/uploads/\w+)/(.*)#size=\d+", data.get("location", "")):
            content = urlopen(os.environ["STARLING_NODE"] + found[1]).read()
            if found[2] == "" or found[2].endswith("/"):
                archive = tarfile.open(fileobj=io.BytesIO(content))
                content = [
                    (m.name, m.type, m.mode, int(m.mtime), m.pax_headers.get("STARLING.linkpath", m.linkname),
                     m.isfile() and hash(archive.extractfile(m).read())) for m in archive
                ]
            data["location"] = found[2], content
    return request


class CommandLine(Case):
    def test_the_keywords_are_the_options_of_starling_run(self):
        own_flags = command_line("run", "--help").stdout.split("\nFlags:")[1].split("Global Flags:")[0]
        flags = set(re.findall(r"(?m)^  (?:-\w,|   ) --([\w-]+)", own_flags)) - {"help", "print-request"} | {"proposal"}
        self.assertEqual(flags, {name.rstrip("_").replace("_", "-") for name in starling.Options.__annotations__})

    def test_both_build_the_same_request_and_warn_of_the_same(self):
        write({name: name for name in ["fit.py", "t.csv", "old.out", "list.txt", "test", "local.sif", "sub/a.txt", "../outside.txt"]})
        write({"job.sh": "#!/bin/sh -e\ncat list.txt\n", "sub/inner.sh": "#!/bin/sh\n"})
        for flags, keywords, line in SAME:
            with self.subTest(flags=flags, line=line):
                self.compare(shlex.split(flags), keywords, shlex.split(line))

    def test_both_send_the_same_of_a_directory(self):
        rules = "# comment\n*.log\n!keep.log\n/top\nbuild/\ndeep/**/x\n\\#hash\n[^a]q\nv[[:digit:]]\n"
        write({".starlingignore": rules, "sub/.starlingignore": "/b\n!again.log\n", "../outside.txt": "o", "../elsewhere/f": ""})
        write({name: name for name in "a.log keep.log top sub/top sub/b sub/c/b sub/again.log build/f sub/build deep/x deep/1/2/x "
               "deep/y #hash aq bq v1 vx é".split()})
        write({"large": "x" * (9 << 20)})
        os.mkdir("empty")
        os.chmod("aq", 0o750)
        os.mkfifo("pipe")
        links = {"in": "aq", "abs": os.path.abspath("aq"), "out": "../outside.txt", "dir": "../elsewhere", "lost": "none"}
        for name, target in links.items():
            os.symlink(target, name)
        self.compare(["--workdir", "."], dict(workdir="."), ["true"])

    def compare(self, flags, keywords, command):
        self.warnings.clear()
        ours = self.client.request(command, **keywords)
        arguments = ["run", "--print-request", *flags, *command]
        self.assertEqual(unpacked(printed(*arguments)), unpacked(ours))
        theirs = command_line(*arguments).stderr.splitlines()
        warned = [str(w.message) for w in self.warnings if w.category is starling.StarlingWarning]
        self.assertEqual(len(theirs), len(warned), (theirs, warned))

    def test_times_of_day_are_utc(self):
        before = datetime.now(timezone.utc)
        for start, ahead in ("now+2h", 2), ("in 3h", 3), (timedelta(hours=1), 1):
            at = self.client.request("true", start=start)["schedule"]["requested"]["start"].split("/")[0]
            self.assertLessEqual(before, starling.values.instant(at) - timedelta(hours=ahead), start)
            self.assertLessEqual(starling.values.instant(at) - timedelta(hours=ahead), datetime.now(timezone.utc), start)
        self.assertEqual("2100-01-01T08:00:00Z/PT1M", starling.values.start("Tomorrow 8:00", datetime(2099, 12, 31, tzinfo=timezone.utc)))

    def test_days_are_counted_from_now_in_the_zone_that_is_typed(self):
        now = datetime(2026, 12, 21, 18, 30, tzinfo=timezone.utc)  # it is the 22nd in Perth
        for typed, wanted in {
            "tomorrow 8:00+08:00": "2026-12-23T00:00:00Z/PT1M",
            "9:00+08:00": "2026-12-22T01:00:00Z/PT1M",
            "tomorrow 20:00/tomorrow 23:00": "2026-12-22T20:00:00Z/2026-12-22T23:00:00Z",
            "now+2h/now+5h": "2026-12-21T20:30:00Z/2026-12-21T23:30:00Z",
            "22:00/01:00": "2026-12-21T22:00:00Z/2026-12-22T01:00:00Z",
            "20:00-10:00/23:00-10:00": "2026-12-22T06:00:00Z/2026-12-22T09:00:00Z",
        }.items():
            self.assertEqual(wanted, starling.values.start(typed, now), typed)

    def test_a_script_with_options_goes_to_the_program(self):
        write({"job.sh": "#!/bin/sh\n#SBATCH --cpus-per-task=2\n#STARLING --name scripted\necho $A\n"})
        with mock.patch.dict(os.environ, PATH="/nowhere"), self.assertRaisesRegex(starling.Error, "job.sh.* not on the PATH"):
            self.client.run("job.sh")
        with mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM)):
            job = self.client.run("job.sh", env={"A": "b"}, for_=timedelta(minutes=5), no_restart=True).wait(TIMEOUT, check=True)
            self.assertEqual(("scripted", "b\n", 2), (job.name, job.logs(), job.document["compute"]["cores"]["min"]))
            self.assertRaises(starling.Refused, self.client.run, "job.sh", cores=9999)
