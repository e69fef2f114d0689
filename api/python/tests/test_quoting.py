import unittest
import warnings

import starling
from starling.request import command_words


class Quoting(unittest.TestCase):
    def test_a_variable_that_only_a_shell_would_expand_causes_a_warning(self):
        with self.assertWarnsRegex(starling.StarlingWarning, r"\$BAND is not expanded"):
            self.assertEqual(["python3", "-c", "print('$BAND')"], command_words('''python3 -c "print('$BAND')"'''))

    def test_other_quotes_cause_no_warning(self):
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            for line in """sh -c 'echo "$BAND"'""", 'echo "$BAND"', '''bash -c "awk '{print $1}'"''':
                command_words(line)
