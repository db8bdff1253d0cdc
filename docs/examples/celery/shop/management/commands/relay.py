"""Turns each row of the outbox into a task, and deletes the row only after Redis has the task."""
import logging
import time

from django.core.management import BaseCommand
from django.db import connection, transaction

from shop.models import Outbox
from shop.tasks import write_invoice


@transaction.atomic
def send_batch() -> None:
    for row in Outbox.objects.select_for_update(skip_locked=True)[:100]:
        write_invoice.apply_async(kwargs=row.payload, task_id=str(row.id))
        row.delete()


class Command(BaseCommand):
    def handle(self, **_: object) -> None:
        while True:
            try:
                send_batch()
            except Exception:
                logging.exception("the batch will be sent again")
                connection.close()
            time.sleep(0.1)
