from unittest import mock

from starling import upload
from support import TIMEOUT, Case, write


class Uploads(Case):
    def test_a_file_that_is_saved_before_its_turn_arrives_whole(self):
        write({"parset": "gain=1\n"})
        send_all = upload.send_all

        def save_and_send(*arguments):
            write({"parset": "gain=1250\n"})
            return send_all(*arguments)

        with mock.patch.object(upload, "send_all", save_and_send):
            job = self.client.run("cat parset", workdir=".")
        self.assertEqual("gain=1250\n", job.wait(TIMEOUT).logs())
