"""The shop's tables."""
import uuid

from django.db import models
from django.utils import timezone


class Order(models.Model):
    reference = models.TextField(unique=True)


class Outbox(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    payload = models.JSONField()
    due_at = models.DateTimeField(default=timezone.now)


class Invoice(models.Model):
    reference = models.TextField(unique=True)
