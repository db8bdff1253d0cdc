package hints

import (
	"cmp"
	"slices"
	"strings"
)

// Deployed is a process of a compose file or of the Procfile that is built from the folder, and is no migration.
type Deployed struct {
	// Proposal has only its Source if no local command was found.
	Proposal
	// Name is unique in the folder, and may be part of an instance's name.
	Name string
	// IsTool means that it is named as a job of development, which may write into the folder.
	IsTool bool
}

const developmentJobName = `(?i)^release$|(^|[_-])(seed(er)?|tests?|e2e|lint|build|debug|frontend|ui|flower|bench|loadgen)$`

// noteDeployed keeps the first process of each name, because a later file usually has a variant of it.
func (l *launch) noteDeployed(p Proposal) {
	if l.deployedName == "" {
		return
	}
	name := l.deployedName
	if p.name == "" && p.Text != "" { // one of several in a line
		name += " " + l.subject(p.Command)
	}
	d := Deployed{
		Proposal: p, Name: cmp.Or(strings.Trim(l.compiled(`\W+`).ReplaceAllString(name, "-"), "-"), "process"),
		IsTool: l.matches(developmentJobName, l.deployedName) || l.matches(testRunner, p.Text),
	}
	if i := slices.IndexFunc(l.Deployed, func(other Deployed) bool { return other.Name == d.Name }); i < 0 {
		l.Deployed = append(l.Deployed, d)
	} else if l.Deployed[i].Text == "" && p.Text != "" {
		l.Deployed[i] = d
	}
}

// noteIfUnfollowed keeps a process whose command has led to no program.
func (l *launch) noteIfUnfollowed() {
	if len(l.steps) == 0 && !l.matches(`(?i)migrat`, l.name) {
		l.noteDeployed(Proposal{Source: l.source, name: l.name})
	}
}

// IsInProjectOf reports whether a process has the same dependencies as the app. The likeliest start stands for an app that no file has.
func (f Folder) IsInProjectOf(d Deployed, app Proposal) bool {
	if app.Text == "" && len(f.Starts) > 0 {
		app = f.Starts[0]
	}
	return app.Text == "" || d.home == app.home
}

// IsReplicaOf reports whether both run the same command with the same files and variables.
func (d Deployed) IsReplicaOf(other Deployed) bool {
	hasSameFiles := d.Dir == other.Dir && d.Image == other.Image
	return d.Text == other.Text && hasSameFiles && d.hasSettingsOf(other.Proposal)
}

func (d Deployed) hasSettingsOf(p Proposal) bool {
	return slices.EqualFunc(d.Settings, p.Settings, func(a, b Setting) bool { return a.Name == b.Name && a.Value == b.Value })
}

// Is reports whether p is this process, its replica, or its variant in another file.
func (d Deployed) Is(p Proposal) bool {
	if p.Text == "" {
		return false
	}
	if d.name != "" && d.name == p.name {
		return true
	}
	if strings.Split(d.Source, ":")[0] != strings.Split(p.Source, ":")[0] {
		return d.IsRunBy(strings.Fields(p.Text))
	}
	// Services of one file may differ only in their variables.
	return d.Text == p.Text && d.hasSettingsOf(p)
}
