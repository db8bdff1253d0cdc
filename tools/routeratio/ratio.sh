#!/bin/bash
# Usage: ratio.sh OUTBOXTEST [FLAGS]
# Prints how the time and the memory of --quick grow from 5 routes to 50, and then to 1,000 requests on those 50.
set -euo pipefail
outboxtest=$(realpath "$1")
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R "$(dirname "$0")"/{service.py,../../docs/examples/shop/{relay.py,vendor}} "$work"
cd "$work"
sed -i '/db.run("COMMIT")/d; s/^    return len(rows)/    db.run("COMMIT")\n&/' relay.py

kinds=(things{a..e}{a..j})
{
	printf 'CREATE TABLE %s (id serial PRIMARY KEY);\n' "${kinds[@]}"
	echo 'CREATE TABLE outbox (id uuid PRIMARY KEY DEFAULT gen_random_uuid(), seq bigserial, payload text NOT NULL, sent_at timestamptz);'
} >schema.sql
python=$(python3 -c 'import sys; print(sys.executable)') # a version manager's wrapper would take longer to start than the service
port=$("$python" -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
cat >outbox.yaml <<END
name: many
isolate: true
schema: [schema.sql]
broker: {kind: nats, topics: [orders.placed]}
app: {start: ["$python", service.py], port: 8080, ready: port}
relay: app
requests: {run: [curl, --silent, --fail, --noproxy, "*", --request, POST, --config, urls], port: $port}
END

# measure prints the seconds of a run that must pass, those of the processor, and the peak memory of its largest process in MB.
measure() {
	"$python" - "$outboxtest" run outbox.yaml --quick "$@" <<'END' || { cat run.log >&2; return 1; }
import resource, subprocess, sys, time
begin = time.monotonic()
subprocess.run(sys.argv[1:], check=True, stdin=subprocess.DEVNULL, stdout=open("run.log", "w"), stderr=subprocess.STDOUT)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
print(time.monotonic() - begin, used.ru_utime + used.ru_stime, used.ru_maxrss / 1024)
END
}

for size in 5/5 50/50 50/1000; do
	routes=${size%/*} requests=${size#*/}
	for ((n = 0; n < requests; n++)); do
		echo "url = http://127.0.0.1:$port/${kinds[n % routes]}"
	done >urls
	printf '%s %s ' "$routes" "$requests"
	measure "$@"
done | awk 'NF == 5 {
	if (NR == 1) { elapsed = $3; processor = $4 }
	printf "%2d routes, %4d requests: %.2f of-five (%.0f s); processor %.2f of-five (%.0f s); %.0f MB\n", $1, $2, $3 / elapsed, $3, $4 / processor, $4, $5
}'
