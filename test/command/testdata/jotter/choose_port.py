"""Offers the jotter to its tests at a free port, which it also writes into the file port."""
import socket
from pathlib import Path

with socket.create_server(("127.0.0.1", 0)) as server:
    port = str(server.getsockname()[1])
Path("port").write_text(port)
manifest = Path("outbox.yaml")
manifest.write_text(manifest.read_text().replace("client.py], port: 8080", f"client.py], port: {port}"))
