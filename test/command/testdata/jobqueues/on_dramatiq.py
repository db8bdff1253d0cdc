"""Dramatiq on Redis. The broken twin returns before its work is done."""
import threading

import dramatiq
from dramatiq.brokers.redis import RedisBroker

import parcels

dramatiq.set_broker(RedisBroker())


@dramatiq.actor
def label(parcel_id):
    if parcels.IS_BROKEN:
        threading.Timer(0.5, parcels.print_label, [parcel_id]).start()
    else:
        parcels.print_label(parcel_id)


enqueue = label.send
