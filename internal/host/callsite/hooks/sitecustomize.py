"""Writes the stack of everything that the program sends into outboxtest's journal. See journal.go for the format."""

from __future__ import annotations

import base64
import importlib.machinery
import importlib.util
import json
import opcode
import os
import socket
import sys
import threading
import weakref
from types import FrameType
from typing import Any, Dict, Iterator, List

Stack = List[Dict[str, Any]]

JOURNAL = os.environ.get("OUTBOXTEST_JOURNAL", "")
MAX_DATA_BYTES = 16 << 10
STANDARD_LIBRARY = os.path.dirname(os.__file__)
EVENT_LOOP_MODULES = {"asyncio.events", "asyncio.base_events", "asyncio.runners"}
TASK_FACTORIES = {"create_task", "ensure_future", "_ensure_future"}

# These clients write from C, or from another thread or task, so their calls are recorded. Each row has the server, the
# package, the kind of entry and the functions.
CLIENTS = [
    ("database", "psycopg", "query", "wait"),
    ("database", "psycopg2", "query", "execute executemany callproc commit __exit__"),
    ("database", "asyncpg", "query", "execute _do_execute __do_execute"),
    ("database", "MySQLdb", "query", "query commit"),
    ("rabbitmq", "aio_pika", "publish", "publish"),
    ("rabbitmq", "aio_pika", "settle", "ack nack reject"),
    ("rabbitmq", "pika", "publish", "basic_publish"),
    ("rabbitmq", "pika", "settle", "basic_ack basic_nack basic_reject"),
    ("kafka", "cimpl", "publish", "produce"),
    ("kafka", "cimpl", "settle", "commit"),
    ("kafka", "aiokafka.producer.producer", "publish", "send"),
    ("kafka", "aiokafka.consumer.consumer", "settle", "commit"),
    ("kafka", "kafka.producer.kafka", "publish", "send"),
    ("kafka", "kafka.consumer.group", "settle", "commit commit_async"),
    ("nats", "nats.js.client", "publish", "publish publish_async"),
    ("nats", "nats.aio.msg", "settle", "ack ack_sync nak term"),
]
SERVERS = {"database", os.environ.get("OUTBOXTEST_DESTINATION")}
WATCHED = [(package + ".", name, kind) for server, package, kind, names in CLIENTS if server in SERVERS for name in names.split()]
WATCHED_NAMES = {name for _, name, _ in WATCHED} | TASK_FACTORIES

open_calls: dict[FrameType, dict[str, Any]] = {}
creator_by_task: weakref.WeakKeyDictionary[Any, tuple[Any, Stack]] = weakref.WeakKeyDictionary()


def append(entry: dict[str, Any]) -> None:
    with open(JOURNAL, "ab", buffering=0) as journal:
        journal.write(json.dumps(entry).encode() + b"\n")


def running_frames(frame: FrameType | None) -> Iterator[FrameType]:
    """Ends at the event loop: the line that has started the loop is not the caller of a task."""
    greenlet = getattr(sys.modules.get("greenlet"), "getcurrent", lambda: None)()
    while frame is not None and frame.f_globals.get("__name__") not in EVENT_LOOP_MODULES:
        yield frame
        frame = frame.f_back
        if frame is None and type(greenlet).__module__.startswith("sqlalchemy."):  # only there does the parent wait for it
            greenlet = greenlet.parent
            frame = greenlet.gr_frame


def waiting_frames(coroutine: Any) -> Iterator[FrameType]:
    if getattr(coroutine, "cr_frame", None) is not None:
        yield from waiting_frames(coroutine.cr_await)
        yield coroutine.cr_frame


def without_libraries(frames: Iterator[FrameType]) -> Stack:
    return [{"file": os.path.abspath(f.f_code.co_filename), "line": f.f_lineno} for f in frames if not is_library(f.f_code.co_filename)]


def is_library(file: str) -> bool:
    return file.startswith((STANDARD_LIBRARY, "<")) or "/site-packages/" in file or "/dist-packages/" in file


def current_task() -> Any:
    try:
        return sys.modules["asyncio"].current_task()
    except (KeyError, AttributeError, RuntimeError):
        return None


def stack_of(frame: FrameType) -> Stack:
    """A task that a library has made works for the code that called the library, as long as that code waits there."""
    stack, task = without_libraries(running_frames(frame)), current_task()
    while not stack and task is not None and task in creator_by_task:
        task, stack = creator_by_task[task]
        if stack != without_libraries(waiting_frames(task.get_coro())):
            return []
    return stack


def is_suspended(frame: FrameType) -> bool:
    """A profiler sees each await as a return. The instruction at which a frame rests depends on Python's version."""
    names = [opcode.opname[code] for code in frame.f_code.co_code[frame.f_lasti : frame.f_lasti + 4 : 2]]
    return names[0] in ("YIELD_VALUE", "RESUME") or "YIELD_FROM" in names[1:]


def kind_of(modules: list[str], name: str) -> str | None:
    for package, function, kind in WATCHED:
        if function == name and any(f"{module}.".startswith(package) for module in modules):
            return kind
    return None


def begin_call(frame: FrameType, kind: str, is_native: bool) -> None:
    if any(f in open_calls for f in running_frames(frame)):
        return
    entry = open_calls[frame] = {"kind": kind, "stack": stack_of(frame), "began": os.path.getsize(JOURNAL), "native": is_native}
    if kind != "query":
        append(entry)


def end_call(frame: FrameType, is_native: bool) -> None:
    if frame in open_calls and open_calls[frame]["native"] == is_native:
        entry = open_calls.pop(frame)
        if entry["kind"] == "query":
            append(entry)


def note_task(frame: FrameType, task: Any) -> None:
    creator = current_task()
    if creator is not None and task is not None and task is not creator:
        creator_by_task.setdefault(task, (creator, without_libraries(running_frames(frame))))


def profile(frame: FrameType, event: str, arg: Any) -> None:
    is_native = event[1] == "_"
    name = arg.__name__ if is_native else frame.f_code.co_name
    if name not in WATCHED_NAMES or not os.path.exists(JOURNAL):
        return
    modules = [c.__module__ for c in type(getattr(arg, "__self__", None)).__mro__] if is_native else [frame.f_globals.get("__name__")]
    kind = kind_of(modules, name)
    if kind is None:
        if event == "return" and name in TASK_FACTORIES and modules == ["asyncio.tasks"]:
            note_task(frame, arg)
    elif event.endswith("call"):
        begin_call(frame, kind, is_native)
    elif is_native or not is_suspended(frame):
        end_call(frame, is_native)


def watch_socket_method(owner: type, name: str) -> None:
    original = getattr(owner, name)

    def send(self: socket.socket, data: Any, *rest: Any) -> Any:
        if self.family in (socket.AF_INET, socket.AF_INET6) and os.path.exists(JOURNAL):
            if name == "sendmsg":
                data = list(data)
            tail = (b"".join(data) if name == "sendmsg" else bytes(data))[-MAX_DATA_BYTES:]
            append({"kind": "write", "port": self.getsockname()[1], "data": base64.b64encode(tail).decode(), "stack": stack_of(sys._getframe(1))})
        return original(self, data, *rest)

    setattr(owner, name, send)


def watch_tls_socket(subclass: type) -> None:
    """An SSLSocket writes from C. This waits for the program to import ssl, because gevent must patch that module first."""
    if subclass.__module__ == "ssl":
        watch_socket_method(subclass, "send")


def pause_profile_during_imports() -> None:
    """Imports are most of a start, and take several times as long with a profiler."""
    original = importlib._bootstrap._find_and_load

    def find_and_load(*args: Any, **keywords: Any) -> Any:
        if sys.getprofile() is not profile:
            return original(*args, **keywords)
        sys.setprofile(None)
        try:
            return original(*args, **keywords)
        finally:
            sys.setprofile(profile)

    importlib._bootstrap._find_and_load = find_and_load


def load_hidden_sitecustomize() -> None:
    others = [folder for folder in sys.path if folder != os.path.dirname(__file__)]
    spec = importlib.machinery.PathFinder.find_spec("sitecustomize", others)
    if spec is not None and spec.loader is not None:
        spec.loader.exec_module(importlib.util.module_from_spec(spec))


for method in ("send", "sendall", "sendmsg"):
    watch_socket_method(socket.socket, method)
socket.socket.__init_subclass__ = classmethod(watch_tls_socket)
pause_profile_during_imports()
threading.setprofile(profile)
sys.setprofile(profile)
load_hidden_sitecustomize()
