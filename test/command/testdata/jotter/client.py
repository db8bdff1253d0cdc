"""The tests of the jotter. Each play adds a line to the file $PLAYS, and $FAILS_AT names a path at which they fail."""
import json
import os
import sys
import urllib.request
from pathlib import Path

with open(os.environ.get("PLAYS", os.devnull), "a") as plays:
    print("played", file=plays)
for path in "/ping", "/notes", "/tags":
    if path == os.environ.get("FAILS_AT"):
        sys.exit("1 test failed")
    body = json.dumps({"colour": "turquoise", "password": "Gr\u00fcn'Pw7 made-up"}).encode()
    urllib.request.urlopen(urllib.request.Request(f"http://localhost:{Path('port').read_text()}{path}", body, {"Authorization": "Bearer MadeUp4Tk9Zq2Lw"}))
