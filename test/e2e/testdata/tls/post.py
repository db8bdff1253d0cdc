"""Posts an event: post.py URL ID BODY."""
import sys
import urllib.request

url, event_id, body = sys.argv[1:]
urllib.request.urlopen(urllib.request.Request(url, body.encode(), {"Event-Id": event_id}), timeout=10).close()
