"""The tutorial's shop with pages: a login, a session cookie, and forms with a token against forgery.

With COUNTS_IN_REDIS, an order is the first thing that needs Redis. In a browser, each page submits its form by itself.
"""
import gzip
import os
import secrets
import socket
import threading
from contextlib import closing
from http.cookies import SimpleCookie
from http.server import ThreadingHTTPServer
from urllib.parse import parse_qsl

import relay
import service
from vendor import pg


def sql(*statement):
    with closing(pg.Connection(os.environ["DATABASE_URL"])) as db:
        return db.run(*statement)


def count_order():
    if os.environ.get("COUNTS_IN_REDIS"):
        with socket.create_connection(("127.0.0.1", 6379)) as redis:
            redis.sendall(b"*2\r\n$4\r\nINCR\r\n$6\r\norders\r\n")
            if not redis.recv(64).startswith(b":"):
                raise OSError("Redis does not answer")


class Handler(service.Handler):
    def form_token(self):
        cookie = SimpleCookie(self.headers["Cookie"]).get("sid")
        rows = cookie and sql("SELECT csrf FROM sessions WHERE id = %s", cookie.value)
        return rows and rows[0][0]

    def do_GET(self):
        if self.path == "/click.js":
            self.reply(200, "document.forms[0].submit()", {"Content-Type": "text/javascript"})
        elif self.path == "/login":
            self.form("/login", name="ann", password="made-up-password")
        elif self.path != "/":
            self.reply(200 if self.path == "/thanks" else 404, "Thank you")
        elif token := self.form_token():
            self.form("/orders", csrf=token, reference="first")
        else:
            self.reply(302, "", {"Location": "/login"})

    def do_POST(self):
        form = dict(parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        try:
            if self.path == "/login" and form.get("password") == "made-up-password":
                sid = "issued-" + secrets.token_hex()
                sql("INSERT INTO sessions VALUES (%s, %s)", sid, "issued-" + secrets.token_hex())
                self.reply(303, "", {"Location": "/", "Set-Cookie": f"sid={sid}; HttpOnly"})
            elif form.get("csrf", "") == self.form_token():
                count_order()
                service.place({"reference": form["reference"], "customer": "ann", "quantity": 1})
                self.reply(303, "", {"Location": "/thanks"})
            else:
                self.reply(403, "Log in first")
        except (OSError, pg.Refused) as error:
            print("failed:", form, flush=True)
            self.reply(503, str(error))

    def form(self, action, **fields):
        inputs = "".join(f'<input name="{name}" value="{value}">' for name, value in fields.items())
        self.reply(200, f'<form method="post" action="{action}">{inputs}</form><script src="/click.js"></script>')

    def reply(self, status, text, headers=None):
        body, headers = text.encode(), {"Content-Type": "text/html", **(headers or {})}
        if "gzip" in self.headers.get("Accept-Encoding", ""):
            body, headers["Content-Encoding"] = gzip.compress(body), "gzip"
        self.send_response(status)
        for name, value in {**headers, "Content-Length": len(body)}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)


threading.Thread(target=relay.run, daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", int(os.environ.get("PORT", "8080"))), Handler).serve_forever()
