#!/bin/bash
# Usage: ratio.sh OUTBOXTEST [FLAGS]
# Prints how much slower --quick is with a dump of 100 MB than with empty tables. The target is the tutorial's shop after its fix.
set -euo pipefail
outboxtest=$(realpath "$1")
shift
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -R "$(dirname "$0")/../../docs/examples/shop/." "$work"
cd "$work"

sed -i '/db.run("COMMIT")/d; s/^    return len(rows)/    db.run("COMMIT")\n&/' relay.py
# Without this index, the benchmark would measure the relay's own polls.
echo 'CREATE INDEX ON outbox (seq) WHERE sent_at IS NULL;' >>schema.sql
"$outboxtest" init --no-quick --schema schema.sql --start 'python3 service.py' \
	--request "curl localhost:8080/orders -d '{\"reference\":\"r1\",\"customer\":\"ann\",\"quantity\":1}'" >init.log 2>&1 || { cat init.log; exit 1; }

cp schema.sql dump.sql
awk -v rows=200000 -v day="$(date +%F)" 'BEGIN {
	print "COPY orders (reference, customer, quantity) FROM stdin;"
	for (n = 1; n <= rows; n++) printf "old-%d\t%0130d\t1\n", n, n
	print "\\.\nCOPY outbox (payload, sent_at) FROM stdin;"
	for (n = 1; n <= rows; n++) printf "{\"reference\":\"old-%d\",\"note\":\"%0312d\"}\t%s\n", n, n, day
	print "\\."
}' >>dump.sql
sed 's/schema\.sql/dump.sql/' outbox.yaml >used.yaml

# measure prints the seconds of a command that must pass, and those of the processor.
measure() {
	local TIMEFORMAT='%R %U %S'
	{ time "$outboxtest" "$@" >run.log 2>&1; } 2>&1 | awk '{ print $1, $2 + $3 }' || { cat run.log >&2; return 1; }
}

# One trial with and without the dump gives the time of one loading.
echo '{version: 1, workload: [{place: {order: o1, customer: c1}}]}' >one.yaml
for manifest in outbox.yaml used.yaml; do
	measure replay one.yaml --target $manifest --jobs 1
	measure run $manifest --quick "$@"
done >times
awk -v bytes="$(wc -c <dump.sql)" '
	function report(what, t) {
		loading = t[3] - t[1]
		printf "%-9s %.2f of-empty (empty %.1f s; %.0f MB %.1f s, less %.1f s for one loading)\n", what, (t[4] - loading) / t[2], t[2], bytes / 1e6, t[4], loading
	}
	{ elapsed[NR] = $1; processor[NR] = $2 }
	END { report("time", elapsed); report("processor", processor) }' times
