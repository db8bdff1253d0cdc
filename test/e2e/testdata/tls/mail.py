"""Mails an event, with STARTTLS unless the URL begins with smtps: mail.py URL ID BODY."""
import smtplib
import ssl
import sys
from urllib.parse import urlsplit

url, event_id, body = sys.argv[1:]
at, context = urlsplit(url), ssl.create_default_context()
if at.scheme == "smtps":
    server: smtplib.SMTP = smtplib.SMTP_SSL(at.hostname, at.port, context=context)
else:
    server = smtplib.SMTP(at.hostname, at.port)
    server.starttls(context=context)
server.login("shop", "any")
server.sendmail("shop@example.com", ["ann@example.com"], f"Event-Id: {event_id}\r\n\r\n{body}\r\n")
