"""Writes one invoice for each order, however often its task runs."""
from django.db import Error

from shop import app
from shop.models import Invoice


@app.task(autoretry_for=[Error], max_retries=None, default_retry_delay=0.5)
def write_invoice(reference: str) -> None:
    Invoice.objects.get_or_create(reference=reference)
