"""Takes orders in two ways. The route /direct can lose an order's task, and /outbox cannot."""
import json

from django.core.cache import cache
from django.db import transaction
from django.http import HttpRequest, HttpResponse
from django.urls import path

from shop.models import Order, Outbox
from shop.tasks import write_invoice


def create_order(request: HttpRequest) -> Order:
    reference = json.loads(request.body)["reference"]
    cache.set("last-requested", reference)
    return Order.objects.create(reference=reference)


@transaction.atomic
def delay_on_commit(request: HttpRequest) -> HttpResponse:
    order = create_order(request)
    transaction.on_commit(lambda: write_invoice.delay(order.reference))
    return HttpResponse(status=201)


@transaction.atomic
def commit_with_outbox(request: HttpRequest) -> HttpResponse:
    order = create_order(request)
    Outbox.objects.create(payload={"reference": order.reference})
    return HttpResponse(status=201)


urlpatterns = [path("direct", delay_on_commit), path("outbox", commit_with_outbox)]
