import os
import tempfile
import unittest
from pathlib import Path

from starling import content, upload


class Archives(unittest.TestCase):
    def setUp(self):
        made = tempfile.TemporaryDirectory()
        self.addCleanup(made.cleanup)
        self.directory = Path(made.name)
        (self.directory / "d").mkdir()
        (self.directory / "d" / ("long" * 40)).write_bytes(b"x" * 513)
        (self.directory / "empty").touch()
        (self.directory / "run.py").write_text("print(1)")
        os.symlink("run.py", self.directory / "link")
        self.source = content.archive(upload.directory(made.name))

    def test_both_ways_of_reading_give_the_same_bytes(self):
        unread = self.source.unread()
        with self.source.pinned() as pinned:
            self.assertEqual((pinned.size, pinned.sample(), pinned.sha256()), (unread.size, unread.sample(), unread.sha256()))

    def test_a_file_that_is_saved_meanwhile_is_noticed_or_sent_whole(self):
        unread = self.source.unread()
        self.assertFalse(unread.has_changed())
        (self.directory / "run.py").write_text("print('a longer text')")
        self.assertTrue(unread.has_changed())
        with self.source.pinned() as pinned, pinned.hashing(0) as chunk:
            self.assertIn(b"print('a longer text')", chunk)
