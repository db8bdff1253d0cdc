"""Turns each row of the outbox into a task, again and again until the task has deleted the row."""
import logging
import time
from datetime import timedelta

from django.core.management import BaseCommand
from django.db import connection, transaction
from django.utils import timezone

from shop.models import Outbox
from shop.tasks import write_invoice

RESEND_AFTER = timedelta(seconds=5)


@transaction.atomic
def send_batch() -> None:
    for row in Outbox.objects.filter(due_at__lte=timezone.now()).select_for_update(skip_locked=True)[:100]:
        write_invoice.apply_async(kwargs=row.payload, task_id=str(row.id))
        row.due_at = timezone.now() + RESEND_AFTER
        row.save()


class Command(BaseCommand):
    def handle(self, **_: object) -> None:
        while True:
            try:
                send_batch()
            except Exception:
                logging.exception("the batch will be sent again")
                connection.close()
            time.sleep(0.1)
