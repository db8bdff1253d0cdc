package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestAPresumedSchemaYieldsToTheServicesOwn(t *testing.T) {
	manages, lacks := watch.Findings{MayManageTables: true}, watch.Findings{LacksTables: true, Failure: &diagnosis.Failure{Step: diagnosis.Order}}
	for name, c := range map[string]struct {
		starts    []watch.Findings
		fileCount int
	}{
		"it only uses the tables":    {[]watch.Findings{{}}, 1},
		"it creates tables":          {[]watch.Findings{manages}, 0},
		"it only checks the tables":  {[]watch.Findings{manages, lacks, manages}, 1},
		"the file lacks a table":     {[]watch.Findings{lacks}, 0},
		"the file cannot be applied": {[]watch.Findings{{Failure: &diagnosis.Failure{Step: diagnosis.Schema}}}, 0},
	} {
		in := preparedInit(t, true, map[string]string{"schema.sql": "CREATE TABLE orders (id int);"})
		in.svc.PresumeSchema()
		for _, f := range c.starts {
			adapted(t, in, &f)
		}
		if files := in.svc.Draft.Manifest.Schema.Files; len(files) != c.fileCount {
			t.Errorf("%s: the files are %v", name, files)
		}
	}
}

func TestTheAppStartsForItsSchemaAloneOnlyIfItHasMissedATable(t *testing.T) {
	for _, hasMissed := range []bool{false, true} {
		in := preparedInit(t, true, nil)
		if err := in.svc.Set(service.Schema, "by app"); err != nil {
			t.Fatal(err)
		}
		adapted(t, in, &watch.Findings{HasReachedDatabase: true, HasMissedTable: hasMissed, Failure: &diagnosis.Failure{Step: diagnosis.Event}})
		if watched, err := in.svc.Target(); err != nil || watched.Schema.ByApp != hasMissed || !in.svc.Draft.Manifest.Schema.ByApp {
			t.Errorf("missed %v: init watches %+v (%v), and writes %+v", hasMissed, watched.Schema, err, in.svc.Draft.Manifest.Schema)
		}
	}
}
