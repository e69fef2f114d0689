import os
from unittest import mock

import starling
from support import PROGRAM, TIMEOUT, Case, write


@mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM))
class Homes(Case):
    def test_brackets_in_the_name_of_a_directory_are_no_pattern(self):
        write({"night[1]/raw/a.fits": ""})
        self.client.cp("night[1]", "home:brackets/", recursive=True)
        for place, wanted in {"night[1]": "raw/", "night[1]/raw": "raw/a.fits", "night[1]/r*": "raw/"}.items():
            listed = self.client.ls("home:brackets/" + place)
            self.assertEqual(["brackets/night[1]/" + wanted], [name.partition(":")[2] for name in listed])

    def test_the_advice_for_a_directory_names_the_keyword(self):
        write({"plain/a.fits": ""})
        self.assertRaisesRegex(starling.Error, "is a directory; recursive=True", self.client.cp, "plain", "home:")

    def test_each_listed_file_gets_a_run_even_if_its_name_looks_like_a_pattern(self):
        write({"alike/im1.fits": "plain", "alike/im[1].fits": "brackets"})
        self.client.cp("alike", "home:", recursive=True)
        job = self.client.run('cat "$STARLING_FILE"', each=self.client.ls("home:alike"))
        self.assertEqual("1: plain\n2: brackets\n", job.wait(TIMEOUT).logs())

    def test_advice_names_keywords_and_leaves_the_names_of_files_alone(self):
        name = "a --even-if-needed; -r b"
        write({name: ""})
        self.client.cp(name, "home:needed/")
        job = self.client.run("true", data=["home:needed"], start="+5h")
        self.addCleanup(job.cancel)
        with self.assertRaises(starling.Error) as refusal:
            self.client.rm("home:needed/" + name)
        self.assertIn(name, str(refusal.exception))
        self.assertTrue(str(refusal.exception).endswith("or add even_if_needed=True"), refusal.exception)
