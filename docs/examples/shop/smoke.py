"""The shop's end-to-end test. It places an order at a shop that is already running."""
import json
import urllib.request

order = {"reference": "r1", "customer": "ann", "quantity": 1}
with urllib.request.urlopen("http://localhost:8080/orders", json.dumps(order).encode()) as answer:
    assert answer.status == 201
