"""Tests the handlers of `orders` without a node: python3 -m unittest"""

import os
from importlib import import_module
from unittest import TestCase
from unittest.mock import patch

import httpx2
from fastapi.testclient import TestClient
from quorate_sdk.testing import mock_caller

os.environ.update(ISSUER="http://127.0.0.1/unused", STOCK_URL="http://127.0.0.1/unused", CLIENT_SECRET="unused")

orders = import_module("orders")
client = TestClient(orders.app)


class OrdersTest(TestCase):
    def test_a_placed_order_is_listed(self) -> None:
        reserved = httpx2.Response(201, json={"item": "pears"})

        with mock_caller("ada"), patch.object(orders.stock, "post", return_value=reserved):
            client.post("/users/ada/orders", json={"item": "pears"})
            listed = client.get("/users/ada/orders")

        self.assertEqual(listed.json(), [{"item": "pears"}])

    def test_the_probe_needs_no_node(self) -> None:
        self.assertEqual(client.get("/livez").status_code, 200)
