import errno
import mmap
import os
import signal
import subprocess
from pathlib import Path
from unittest import mock

import starling
from starling import download, upload
from support import Case, write


def contents() -> dict[str, str]:
    return {str(path): path.read_text() for path in Path().rglob("*") if path.is_file()}


class Sync(Case):
    def check_nothing_changes(self, before: str, job: str, meanwhile: str = "") -> None:
        subprocess.run(before, shell=True, check=True)
        sent = upload.directory(".")
        results = self.client.run(job, workdir=".").wait()._results()
        subprocess.run(meanwhile, shell=True, check=True)
        mine = contents()
        self.assertRaises(starling.Incomplete, download.write_back, results, ".", sent)
        self.assertEqual(mine, contents())

    def test_the_source_of_a_rename_stays_if_its_target_conflicts(self) -> None:
        self.check_nothing_changes("echo raw > a", "mv a b; echo new > a", "echo mine > b")

    def test_the_directory_itself_is_a_table(self) -> None:
        self.check_nothing_changes("touch table.dat table.f0", "echo job | tee table.*", "echo mine > table.dat")

    def test_a_table_was_moved_away(self) -> None:
        self.check_nothing_changes("mkdir t; touch t/a t/b", "echo job > t/a", "mv t u")

    def test_a_directory_becomes_a_file(self) -> None:
        self.check_nothing_changes("mkdir -p t/d; touch t/a", "rmdir t/d; echo job | tee t/a t/d")

    def test_a_link_becomes_a_directory(self) -> None:
        self.check_nothing_changes("mkdir t; ln -s t link", "rm link; mkdir link; echo job > link/a")

    def test_a_link_to_an_input_replaces_no_file(self) -> None:
        self.check_nothing_changes("echo planes > cube", "ln -sf /input/cube cube")

    def test_a_refused_link_keeps_its_table_whole(self) -> None:
        self.check_nothing_changes("mkdir t; touch t/a t/b", "echo job > t/a; ln -sf /input/x t/b")

    def test_a_link_to_a_new_file_replaces_a_file(self) -> None:
        write({"cube": "planes"})
        self.client.run("mv cube new; ln -s new cube", workdir=".", sync=True)
        self.assertEqual("new", os.readlink("cube"))

    def test_a_link_is_judged_by_the_links_that_come_with_it(self) -> None:
        self.check_nothing_changes("mkdir t; touch t/a t/b", "echo job > t/a; ln -s /input/x t/c; ln -sf c t/b")
        self.client.run("cd t; mkdir v2; mv b v2; ln -s v2 now; ln -s now/b b", workdir=".", sync=True)
        self.assertEqual("now/b", os.readlink("t/b"))

    def test_a_link_to_a_directory_becomes_a_file(self) -> None:
        write({"v1/a": ""})
        os.symlink("v1", "latest")
        self.client.run("rm latest; echo job > latest", workdir=".", sync=True)
        self.assertEqual("job\n", Path("latest").read_text())

    def test_a_download_neither_goes_through_nor_replaces_a_link_to_a_directory(self) -> None:
        write({"raw/t": "mine"})
        for name in "cal", "latest":
            os.symlink("raw", name)
        entries = [download.Result("d", "cal"), download.Result("f", "cal/t"), download.Result("f", "latest")]
        results = mock.Mock(content=lambda _: [b"new"], entries=entries)
        self.assertRaisesRegex(starling.Incomplete, "3 of the results", download.download, results, ".")
        self.assertEqual("mine", Path("latest/t").read_text())

    def test_a_download_has_links_replace_files_only_if_they_lead_to_others(self) -> None:
        write(dict.fromkeys(["absolute", "itself", "renamed"], "mine"))
        links = {"absolute": "/input/absolute", "itself": "./itself", "renamed": "z"}
        entries = [download.Result("l", name, target=target) for name, target in links.items()] + [download.Result("f", "z")]
        results = mock.Mock(content=lambda _: [b"new"], entries=entries)
        self.assertRaisesRegex(starling.Incomplete, "2 of the results", download.download, results, ".")
        self.assertEqual({"absolute": "mine", "itself": "mine", "renamed": "new", "z": "new"}, contents())

    def test_an_edit_that_leaves_the_times_as_they_were(self) -> None:
        write({"map": "0"})
        with open("map", "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
            mapped[:] = b"1"  # only the first write to a page changes the times
            sent = upload.directory(".")
            results = self.client.run("echo job > map", workdir=".", site="c").wait()._results()
            mapped[:] = b"2"
        self.assertRaises(starling.Incomplete, download.write_back, results, ".", sent)
        self.assertEqual({"map": "2"}, contents())

    def sync_table(self, before_move: mock.Mock) -> None:
        names, replace = ["t/a", "t/b"], os.replace

        def move(source: str, target: str) -> None:
            if os.path.dirname(source) != os.path.dirname(target):
                before_move()
            replace(source, target)

        write(dict.fromkeys(names, "old"))
        results = mock.Mock(content=lambda _: [b"new"], originals=dict, entries=[download.Result("f", "work/" + name) for name in names])
        try:
            with mock.patch("os.replace", move):
                download.write_back(results, ".", upload.directory("."))
        finally:
            self.assertEqual(dict.fromkeys(names, "new"), contents())

    def test_a_subdirectory_is_on_another_disk(self) -> None:
        self.sync_table(mock.Mock(side_effect=OSError(errno.EXDEV, "cross-device link")))

    def test_ctrl_c_waits_until_the_table_is_whole(self) -> None:
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        self.assertRaises(KeyboardInterrupt, self.sync_table, mock.Mock(side_effect=lambda: signal.raise_signal(signal.SIGINT)))

    def test_another_job_does_not_upload_the_staged_files(self) -> None:
        self.sync_table(mock.Mock(side_effect=lambda: self.assertEqual(["t/a", "t/b"], [e.path for e in upload.directory(".") if e.size])))
