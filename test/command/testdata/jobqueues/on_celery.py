"""Celery on RabbitMQ. The broken twin has Celery's defaults: it acknowledges a task when it begins, and never tries it again."""
from celery import Celery

import parcels

app = Celery(broker="amqp://localhost", broker_transport_options={"confirm_publish": True})
ADVISED = {"acks_late": True, "reject_on_worker_lost": True, "autoretry_for": (Exception,), "retry_backoff": True, "max_retries": None}
enqueue = app.task(parcels.print_label, **({} if parcels.IS_BROKEN else ADVISED)).delay
