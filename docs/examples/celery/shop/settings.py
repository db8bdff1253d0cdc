"""One Redis is both the cache and Celery's broker."""
SECRET_KEY = "only-an-example"
ALLOWED_HOSTS = ["localhost", "127.0.0.1"]
INSTALLED_APPS = ["shop"]
ROOT_URLCONF = "shop.urls"
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "localhost", "NAME": "shop", "USER": "shop"}}
CACHES = {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": "redis://localhost:6379/1"}}

CELERY_BROKER_URL = "redis://localhost:6379/0"
# By default, a worker acknowledges a task before it runs the task, so a crash loses it.
CELERY_TASK_ACKS_LATE = True
# By default, the task of a dead worker comes back after an hour.
CELERY_BROKER_TRANSPORT_OPTIONS = {"visibility_timeout": 1, "unacked_mutex_expire": 1}
