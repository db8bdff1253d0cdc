"""RQ. The broken twin has no retry. With a fixed description, only the compressed pickle names the parcel."""
from redis import Redis
from rq import Queue, Retry

import parcels

labels = Queue(connection=Redis())


def enqueue(parcel_id):
    labels.enqueue(parcels.print_label, parcel_id, description="label", retry=None if parcels.IS_BROKEN else Retry(max=100))
