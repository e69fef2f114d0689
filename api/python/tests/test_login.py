import json
import os
import re
import subprocess
from pathlib import Path
from unittest import mock
from urllib.parse import urlencode
from urllib.request import urlopen

import starling
from support import PROGRAM, Case, printed


def user_at(node=None, **arguments):
    return starling.Client(node, **arguments)._user()


class Logins(Case):
    def setUp(self):
        super().setUp()
        patch = mock.patch.dict(os.environ, XDG_CONFIG_HOME=os.getcwd())
        patch.start()
        self.addCleanup(patch.stop)

    def log_in(self, user):
        with subprocess.Popen([PROGRAM, "login"], stderr=subprocess.PIPE, text=True) as login:
            code = next(found[1] for line in login.stderr if (found := re.search(r"enter  (\S+)", line)))
            urlopen(os.environ["TEST_ISSUER"] + "/device", urlencode({"user_code": code, "user": user, "answer": "yes"}).encode()).close()
            login.communicate()
        return next(Path("starling/logins").glob("*.json"))

    def test_a_login_of_the_command_line_is_used_and_refreshed_for_both(self):
        file, other_node = self.log_in("alice"), os.environ["TEST_OTHER_NODE"]

        def expire(**changes):
            times = {"since": "2020-01-01T00:00:00Z", "expires": "2020-01-01T01:00:00.123456789Z", "access_token": "expired"}
            file.write_text(json.dumps({**json.loads(file.read_text()), **times, **changes}))

        self.assertEqual(("alice", "dev"), (user_at(), user_at(other_node)))
        for user in user_at, lambda: printed("whoami")["user"], user_at:
            expire()
            self.assertEqual("alice", user())
        self.assertEqual("alice", printed("whoami")["user"])

        token = json.loads(file.read_text())["access_token"]
        expire(refresh_token="unknown")
        self.assertRaisesRegex(starling.LoginError, "starling login", user_at)
        with mock.patch.dict(os.environ, STARLING_TOKEN=token):
            self.assertEqual(("alice", "dev"), (user_at(), user_at(other_node)))
        Path("token").write_text(token + "\n")
        os.chmod("token", 0o644)
        self.assertRaisesRegex(starling.LoginError, "chmod 600", user_at, token_file="token")
        os.chmod("token", 0o600)
        self.assertEqual("alice", user_at(token_file="token"))
        self.assertRaises(starling.LoginError, user_at, token="wrong")

    def test_the_program_follows_a_token_that_is_renewed_while_it_runs(self):
        login, token, run = self.log_in("alice"), Path("token"), subprocess.run
        saved = json.loads(login.read_text())
        token.touch(0o600)

        def save(access_token):
            login.write_text(json.dumps({**saved, "access_token": access_token}))
            token.write_text(access_token)

        def renew_and_run(*arguments, **keywords):
            save(saved["access_token"])
            return run(*arguments, **keywords)

        for file in None, token:
            save("ends-soon")
            with self.subTest(file), mock.patch.dict(os.environ, PATH=os.path.dirname(PROGRAM)):
                with mock.patch.object(subprocess, "run", renew_and_run):
                    self.assertEqual("alice", starling.Client(token_file=file)._files("whoami", [])["user"])
