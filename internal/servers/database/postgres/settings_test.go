package postgres

import (
	"strings"
	"testing"
)

func testCheckSettings(t *testing.T, p *Server) {
	known := map[string]string{"Work_Mem": "7MB", "of_an.extension": "on"}
	if err := p.CheckSettings(t.Context(), known); err != nil {
		t.Errorf("known names: %v", err)
	}
	if err := p.CheckSettings(t.Context(), map[string]string{"work_mem": "7MB", "work_men": "7MB"}); err == nil || !strings.Contains(err.Error(), "no setting named work_men;") {
		t.Errorf("an unknown name: %v", err)
	}
	external := givenByURL(t, p, "settings")
	if err := external.CheckSettings(t.Context(), known); err == nil || !strings.Contains(err.Error(), "given by URL") {
		t.Errorf("settings for a server that is given by URL: %v", err)
	}
	if err := external.CheckSettings(t.Context(), nil); err != nil {
		t.Errorf("no settings for a server that is given by URL: %v", err)
	}
}

// The plugins need not be installed: a server that allows one goes on to look for its file. On a server without
// output_plugin_libraries, every plugin is allowed.
func testOutputPlugins(t *testing.T, p *Server) {
	db := freshDatabase(t, p)
	var hasList bool
	if err := db.Conn().QueryRow(t.Context(), "SELECT current_setting('output_plugin_libraries', true) IS NOT NULL").Scan(&hasList); err != nil {
		t.Fatal(err)
	}
	for plugin, wantRefused := range map[string]bool{"pgoutput": false, "wal2json": false, "not_in_the_list": hasList} {
		var created bool
		err := db.Conn().QueryRow(t.Context(), "SELECT pg_create_logical_replication_slot($1, $1) IS NOT NULL", plugin).Scan(&created)
		if refused := err != nil && !hasErrorCode(err, codeUndefinedFile); refused != wantRefused {
			t.Errorf("%s on PostgreSQL %s: %v", plugin, p.Version(), err)
		}
	}
}
