"""Runs Django's commands."""
from django.core.management import execute_from_command_line

import shop  # noqa: F401 (it selects the settings)

execute_from_command_line()
