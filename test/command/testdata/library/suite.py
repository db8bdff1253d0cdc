"""The library's tests. Each argument names one way in which teams prepare their database."""
import os
import sys
import urllib.request
from pathlib import Path

import library
import pg

library.BUG = next((word for word in sys.argv if word == "apart"), None)


def add_reader(db: pg.Connection) -> int:
    return int(db.run("INSERT INTO readers (email) VALUES ('ann@example.test') RETURNING id")[0][0])


def test_loans(db: pg.Connection) -> None:
    for barcode in "B-1001", "B-1002":
        db.run("TRUNCATE readers, loans, outbox RESTART IDENTITY")
        loan = library.lend(db, add_reader(db), barcode)
        assert loan == 1
    library.take_back(db, loan)
    assert db.run("SELECT count(*) FROM outbox WHERE sent_at IS NULL") == [["2"]], "a relay has taken the rows of the tests"


def workers() -> None:
    admin = library.connect("postgres")
    admin.run('CREATE DATABASE "Worker-1" TEMPLATE library_test')
    db = library.connect("Worker-1")
    test_loans(db)
    db.run("""INSERT INTO outbox (type, payload, attempts) VALUES ('loan.lost', '{"loan_id": 1}', 4)""")
    db.run("INSERT INTO outbox (type, payload) VALUES ('test.ping', '{}')")
    db.run("""INSERT INTO outbox (type, payload) VALUES ('loan.odd', '{"reader_id": 1}')""")
    del db
    admin.run('DROP DATABASE "Worker-1"')


def containers() -> None:
    for port in 32771, 32772:
        db = library.connect("test", port)
        db.run(Path("schema.sql").read_text())
        test_loans(db)


def unmigrated() -> None:
    db = library.connect("test", 32771)
    assert db.run("SELECT count(*) FROM pg_tables WHERE tablename = 'outbox'") == [["0"]], "the new container has tables"
    db.run(Path("schema.sql").read_text())
    test_loans(db)


def schemas() -> None:
    for name in "test_1", "test_2":
        db = library.connect()
        db.run(f"CREATE SCHEMA {name}; SET search_path = {name}")
        db.run(Path("schema.sql").read_text())
        test_loans(db)
        db.run(f"DROP SCHEMA {name} CASCADE")


def apart() -> None:
    test_loans(library.connect())


def early() -> None:
    db = library.connect()
    test_loans(db)
    library.enrol(db, "bo@example.test")


def arranged() -> None:
    """The test stores the loan by itself, and then asks for its event."""
    db = library.connect()
    loan = int(db.run("INSERT INTO loans (reader_id, barcode) VALUES (%s, 'B-1') RETURNING id", add_reader(db))[0][0])
    library.announce(db, "loan.due", {"loan_id": loan})


def rollback() -> None:
    db = library.connect()
    db.run("BEGIN")
    library.announce(db, "loan.made", {"id": add_reader(db)})
    db.run("ROLLBACK")


def reset() -> None:
    admin = library.connect("postgres")
    admin.run("DROP DATABASE library")
    admin.run("CREATE DATABASE library")
    db = library.connect()
    db.run(Path("schema.sql").read_text())
    add_reader(db)
    urllib.request.urlopen(f"http://localhost:{os.environ['DESK_PORT']}/loans", b"{}").close()


for name in sys.argv[1:]:
    globals()[name]()
