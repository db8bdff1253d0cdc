"""Writes one invoice for each order, however often its task runs."""
from celery import Task
from django.db import Error

from shop import app
from shop.models import Invoice, Outbox


@app.task(bind=True, autoretry_for=[Error], max_retries=None, default_retry_delay=0.5)
def write_invoice(self: Task, reference: str) -> None:
    Invoice.objects.get_or_create(reference=reference)
    Outbox.objects.filter(id=self.request.id).delete()
