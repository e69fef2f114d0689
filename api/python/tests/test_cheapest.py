import unittest
from unittest import mock

import starling
from starling import client, kinds


def offer(cost, currency, *messages):
    costs = [{"type": kinds.MONEY, "max": cost, "description": currency}]
    return starling.Offer(None, {"meta": {"uuid": currency, "messages": messages}, "costs": costs})


@mock.patch.object(starling.Offer, "accept", lambda chosen: chosen.id)
class Cheapest(unittest.TestCase):
    def test_the_converted_price_counts(self):
        converted = {"kind": "urn:starling:message:exchange", "values": {"amount": "11.25", "unit": "EUR"}}
        self.assertEqual("JPY", client._accept([offer(36, "EUR"), offer(1800, "JPY", converted)], "cheapest"))

    def test_different_currencies_cause_a_warning(self):
        with self.assertWarnsRegex(starling.StarlingWarning, "different currencies"):
            client._accept([offer(36, "EUR"), offer(1800, "JPY")], "cheapest")
