package hints

import (
	"cmp"
	"path"
	"slices"
	"strings"
)

// This file finds the processes that only uWSGI, supervisord or systemd starts.

// supervisorFile says how one of them names its processes. The pattern has the groups name, which may be missing, and command.
type supervisorFile struct{ program, file, pattern string }

func supervisorFiles() []supervisorFile {
	return []supervisorFile{
		{"uwsgi", `(^|/)[^/]*uwsgi[^/]*\.ini$`, `(?m)^[ \t]*(?:attach-daemon[ \t]*=|smart-attach-daemon[ \t]*=[ \t]*\S+)[ \t]*(?P<command>\S.*)`},
		{"supervisord", `supervisor[^/]*(/[^/]+)*\.(conf|ini)$`, `(?m)^\[program:(?P<name>[\w.-]+)\](?:\n(?:[^\[\n].*)?)*?\ncommand[ \t]*=[ \t]*(?P<command>\S.*)`},
		{"systemd", `\.service$`, `(?m)^ExecStart=[-+]?(?P<command>\S.*)`},
	}
}

// proposeSupervised comes last, because any other file says better how to run a process on this machine.
func (r *reader) proposeSupervised() {
	const maxProcesses = 20
	for _, s := range supervisorFiles() {
		for _, file := range r.files(s.file) {
			pattern := r.compiled(s.pattern)
			for _, match := range pattern.FindAllStringSubmatch(r.text(file), maxProcesses) {
				name, command := "", match[pattern.SubexpIndex("command")]
				if i := pattern.SubexpIndex("name"); i >= 0 {
					name = match[i]
				} else if path.Ext(file) == ".service" {
					name = strings.TrimSuffix(path.Base(file), ".service")
				}
				r.proposeDaemon(s.program, name, r.source(file, command), command)
			}
		}
	}
}

func (r *reader) proposeDaemon(supervisor, name, source, command string) {
	const ownCode = `(^|[ /])(python[\d.]*|node|npm|java|php|ruby|bundle|celery|rq|dramatiq|uv|poetry)( |$)`
	words := strings.Fields(command)
	for i, word := range words {
		words[i] = r.withoutInstallFolder(word, i == 0)
	}
	line := strings.Join(words, " ")
	isKnown := slices.ContainsFunc(r.Deployed, func(d Deployed) bool { return d.IsRunBy(words) })
	if isOwn := r.matches(ownCode, line) || r.exists(path.Clean(words[0])); isKnown || !isOwn {
		return
	}
	lastWord := r.compiled(`[A-Za-z][\w.-]*$`).FindString(r.subject(words))
	l := r.launchIn(".", cmp.Or(name, lastWord, supervisor), source)
	l.deployedName, l.supervisor = l.name, supervisor
	l.propose([]string{"sh", "-c", line}, true)
	l.noteIfUnfollowed()
}

// withoutInstallFolder turns a path of the server into one of the folder. A program that the folder lacks is left to PATH.
func (r *reader) withoutInstallFolder(word string, isProgram bool) string {
	if !path.IsAbs(word) {
		return word
	}
	for rest, hasMore := word[1:], true; hasMore; _, rest, hasMore = strings.Cut(rest, "/") {
		if rest != "" && r.exists(rest) {
			return "./" + rest
		}
	}
	if isProgram {
		return path.Base(word)
	}
	return word
}
