#!/usr/bin/env python3
"""A store that has only buckets, and its client: store serve, store put URL, or store get URL."""
import pathlib
import sys
import urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer


class Handler(BaseHTTPRequestHandler):
    def do_PUT(self) -> None:
        pathlib.Path("/data" + self.path).mkdir(exist_ok=True)
        self.do_GET()

    def do_GET(self) -> None:
        self.send_response(200 if pathlib.Path("/data" + self.path).exists() else 404)
        self.end_headers()


if sys.argv[1] == "serve":
    open("/dev/stdout", "w").close()
    HTTPServer(("0.0.0.0", 9000), Handler).serve_forever()
urllib.request.urlopen(urllib.request.Request(sys.argv[2], method=sys.argv[1].upper()))
