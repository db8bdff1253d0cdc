package hints_test

import (
	"fmt"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

func TestAProcessThatOnlyASupervisorNamesIsDeployed(t *testing.T) {
	for want, files := range map[string]map[string]string{
		"[alerts: python3 jobs.py alerts]": {"docker/uwsgi.ini": "[uwsgi]\nmaster\nattach-daemon = python3 jobs.py alerts\n", "jobs.py": ""},
		"[mailer: python3 ./jobs.py mail]": {
			"deploy/supervisord.conf": "[program:nginx]\ncommand=/usr/sbin/nginx\n\n[program:mailer]\nuser=a\ncommand = /opt/env/bin/python3 /opt/shop/jobs.py mail\n", "jobs.py": "",
		},
		"[shop-sender: node send.js]": {"deploy/shop-sender.service": "[Service]\nExecStart=/usr/bin/node send.js\n", "send.js": ""},
		"[worker: node send.js]":      {"Procfile": "worker: node send.js", "shop-sender.service": "[Service]\nExecStart=/usr/bin/node send.js\n", "send.js": ""},
	} {
		f := read(t, files)
		if got := fmt.Sprint(lists.Map(f.Deployed, func(d hints.Deployed) string { return d.Name + ": " + d.Text })); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		if len(f.Starts) > 0 && f.Starts[0].Supervisor != "" {
			t.Errorf("%s is taken for the app", f.Starts[0].Text)
		}
	}
}

func TestAPublishedPortSaysMoreThanAName(t *testing.T) {
	for ports, want := range map[string]string{"['80:80']": "./front", "[]": "./sync"} {
		f := read(t, map[string]string{
			"compose.yaml": "services:\n  order-sync: {build: ., command: ./sync}\n  shop: {build: ., command: ./front, ports: " + ports + "}", "Dockerfile": "FROM a\nCOPY . .", "sync": "", "front": "",
		})
		if got := f.Starts[0].Text; got != want {
			t.Errorf("with the ports %s the app is %s, want %s", ports, got, want)
		}
	}
}

func TestADatabaseThatComposeBuildsHasItsSettings(t *testing.T) {
	for base, want := range map[string]string{"postgres:16": "16 map[timezone:Europe/Oslo] 0", "python:3": " map[] 1"} {
		f := read(t, map[string]string{"compose.yaml": "services:\n  db: {build: db, command: postgres -c timezone=Europe/Oslo}", "db/Dockerfile": "FROM " + base})
		server := f.DatabaseServerOf(databases.PostgresDialect, nil)
		if got := fmt.Sprint(server.Version, " ", server.Settings, " ", len(f.Deployed)); got != want {
			t.Errorf("from %s: got %q, want %q", base, got, want)
		}
	}
}
