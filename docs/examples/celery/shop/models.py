"""The shop's tables."""
import uuid

from django.db import models


class Order(models.Model):
    reference = models.TextField(unique=True)


class Outbox(models.Model):
    id = models.UUIDField(primary_key=True, default=uuid.uuid4)
    payload = models.JSONField()


class Invoice(models.Model):
    reference = models.TextField(unique=True)
