package service_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// composeProject returns a draft from the images of a project with two services, each with its own folder and database.
func composeProject(t *testing.T, script string, schemaFlags ...string) *service.Service {
	t.Helper()
	in := servicetest.In(t, map[string]string{
		"orders/Dockerfile": "FROM python\nEXPOSE 8000\nCMD [\"uvicorn\", \"api\"]", "orders/requirements.txt": "",
		"points/Dockerfile": "FROM python\nCMD [\"python\", \"main.py\"]", "points/requirements.txt": "", "points/tables.sql": "CREATE TABLE points ()",
		"site/Dockerfile": "FROM node\nCMD [\"node\", \"main.js\"]", "site/package.json": "{}",
		"db/1-roles.sh": script, "db/2-tables.sql": "CREATE TABLE orders ()", ".env": "RELAY_ROLE=courier\nRELAY_PASSWORD=hunter2-hunter2\n",
		"compose.yaml": `services:
  orders: {build: orders, ports: ['80:8000'], environment: {DATABASE_URL: 'postgres://shop@orders-db/shop'}}
  points: {build: points, depends_on: [bus]}
  site: {build: site, depends_on: [orders]}
  bus: {image: nats}
  points-db: {image: 'postgres:13'}
  orders-db: {image: 'pgvector/pgvector:pg16', env_file: .env, volumes: ['./db:/docker-entrypoint-initdb.d']}
`,
	})
	for _, text := range schemaFlags {
		if err := in.Set(service.Schema, text); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := in.UseImages(t.Context()); err != nil {
		t.Fatal(err)
	}
	in.Propose()
	in.Prepare(true)
	in.DescribeOwnersDatabase()
	in.PresumeSchema()
	in.AddAllProcesses()
	in.ApplyEnv()
	return in
}

func TestARecordingHasTheAppsDatabaseAndEachUserOfTheBroker(t *testing.T) {
	in := composeProject(t, "", "points:points/tables.sql")
	m := in.Draft.Manifest
	points := m.Consumers["points"]
	if len(m.Consumers) != 1 || points.Database == nil || fmt.Sprint(points.Database.Schema.Files) != "[points/tables.sql]" {
		t.Errorf("the consumers are %+v", m.Consumers)
	}
	if image := m.ServerImages["postgres"]; image != "pgvector/pgvector:pg16" || len(m.Database.NotReproduced) > 0 {
		t.Errorf("the database comes from %s, and lacks %v", image, m.Database.NotReproduced)
	}
	if err := in.Set(service.Schema, "consumer:points/tables.sql"); err == nil || !strings.Contains(err.Error(), "no --consumer") {
		t.Errorf("a schema for no consumer: %v", err)
	}
}

func TestTwoProcessesWithOneCommandAreReplicas(t *testing.T) {
	for second, want := range map[string]string{"python3 worker.py": "map[first:2]", "python3 worker.py mail": "map[first:0 second:0]"} {
		in := servicetest.In(t, map[string]string{"app.py": "", "worker.py": "", "Procfile": "web: python3 app.py\nfirst: python3 worker.py\nsecond: " + second})
		in.Propose()
		in.Prepare(true)
		in.AddAllProcesses()
		replicasByName := map[string]int{}
		for name, c := range in.Draft.Manifest.Consumers {
			replicasByName[name] = c.Replicas
		}
		if got := fmt.Sprint(replicasByName); got != want {
			t.Errorf("beside %s, the replicas are %s, want %s", second, got, want)
		}
		for _, c := range manifest.StartedConsumers(in.Draft.Manifest) {
			in.MoveConsumer(c, false)
		}
		if len(in.Sweepers) != 2 {
			t.Errorf("beside %s, %d processes are left when they turn out to be no consumers", second, len(in.Sweepers))
		}
	}
}

func TestAStartScriptIsAppliedOrNamed(t *testing.T) {
	const script = "#!/bin/sh\npsql <<E\nCREATE ROLE $RELAY_ROLE PASSWORD '$RELAY_PASSWORD'\nE\n"
	in := composeProject(t, script)
	in.Draft.Manifest.Consumers = nil
	target, err := in.TargetWith(manifest.Requests{Run: []string{"true"}, Port: 80})
	if err != nil || len(target.SchemaSQL) != 2 || !strings.HasPrefix(target.SchemaSQL[0], "CREATE ROLE courier ") {
		t.Errorf("the schema is %q (%v)", target.SchemaSQL, err)
	}
	if text := string(in.Draft.Render("")); strings.Contains(text, "hunter2") || len(target.Database.NotReproduced) > 0 {
		t.Errorf("the manifest is %s", text)
	}
	m := composeProject(t, script+"pg_restore /dump").Draft.Manifest
	if why := m.Database.NotReproduced["the start script db/1-roles.sh"]; len(m.Schema.Files) != 1 || !strings.HasPrefix(why, "it runs pg_restore") {
		t.Errorf("the schema has %v, and the script is left out because %q", m.Schema.Files, why)
	}
}
