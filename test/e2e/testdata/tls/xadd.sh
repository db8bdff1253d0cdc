#!/bin/sh
# Adds an event to the trial's stream: xadd.sh URL ID BODY.
exec redis-cli -e -u "$1" XADD "$OUTBOXTEST_TOPIC" '*' Event-Id "$2" payload "$3"
