"""Celery on RabbitMQ. The broken twin acknowledges a task when it begins, which is Celery's default."""
from celery import Celery

import parcels

app = Celery(broker="amqp://localhost", broker_transport_options={"confirm_publish": True})
enqueue = app.task(parcels.print_label, acks_late=not parcels.IS_BROKEN, autoretry_for=[Exception], max_retries=None, retry_backoff=True).delay
