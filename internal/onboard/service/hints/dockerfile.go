package hints

import (
	"cmp"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/moby/buildkit/frontend/dockerfile/parser"
)

// stage is what a stage of a Dockerfile runs, and where in the folder its files come from.
type stage struct {
	context, workDir, baseImage string
	// variables holds the build arguments too, and env only what the process gets.
	variables, env      map[string]string
	entrypoint, command []string
	ports               []int
	copies              []copied // a later one hides an earlier one
}

// copied is a path in an image. Its source is in another stage, or else in the folder. That of a Go program is its package.
type copied struct {
	from           *stage
	source, target string
}

func newStage(context string) *stage {
	return &stage{context: context, workDir: "/", variables: map[string]string{}, env: map[string]string{}}
}

func (s *stage) clone() *stage {
	c := *s
	c.variables, c.env, c.ports, c.copies = maps.Clone(s.variables), maps.Clone(s.env), slices.Clip(s.ports), slices.Clip(s.copies)
	return &c
}

func joinUnlessAbsolute(dir, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(dir, name)
}

// origins returns the paths or patterns in the folder that a path in the image may come from, the likeliest first.
func (s *stage) origins(name string) (found []string) {
	visits := 0
	var follow func(s *stage, name string)
	follow = func(s *stage, name string) {
		if s == nil {
			found = append(found, name)
			return
		}
		for _, c := range slices.Backward(s.copies) {
			rest, isBelow := strings.CutPrefix(name+"/", strings.TrimSuffix(c.target, "/")+"/")
			if visits++; isBelow && visits < maxValues {
				follow(c.from, path.Join(c.source, rest))
			}
		}
	}
	follow(s, name)
	return found
}

// dockerfile is the state of [reader.readDockerfile].
type dockerfile struct {
	patterns
	args            map[string]string
	global, current *stage
	stageByName     map[string]*stage
	stageCount      int
}

const maxInstructions = 300

// readDockerfile returns the target stage, or else the last one. A missing or broken file gives an empty stage.
func (r *reader) readDockerfile(file, context, target string, args map[string]string) *stage {
	d := dockerfile{patterns: r.patterns, args: args, global: newStage(context), stageByName: map[string]*stage{}}
	d.current = d.global
	parsed, err := parser.Parse(strings.NewReader(r.text(file)))
	if err != nil {
		return d.current
	}
	for _, instruction := range parsed.AST.Children[:min(len(parsed.AST.Children), maxInstructions)] {
		d.read(strings.ToUpper(instruction.Value), strings.Join(instruction.Flags, " "), argumentsOf(instruction))
	}
	return cmp.Or(d.stageByName[strings.ToLower(target)], d.current)
}

// argumentsOf returns what follows an instruction's name and flags as it is written, because a shell has yet to expand it.
func argumentsOf(instruction *parser.Node) string {
	rest := instruction.Original
	for range 1 + len(instruction.Flags) {
		rest = strings.TrimLeftFunc(strings.TrimSpace(rest), func(r rune) bool { return !unicode.IsSpace(r) })
	}
	return strings.TrimSpace(rest)
}

func (d *dockerfile) read(instruction, flags, rest string) {
	s := d.current
	var words []string
	command := []string{"sh", "-c", rest}
	if json.Unmarshal([]byte(rest), &words) == nil {
		command = words
	} else if calls := callsOf(": "+rest, s.variables, nil); len(calls) > 0 {
		words = calls[0][1:]
	}
	switch {
	case instruction == "CMD":
		s.command = command
	case instruction == "ENTRYPOINT":
		s.entrypoint = command
	case instruction == "RUN":
		d.readGoBuilds(rest)
	case len(words) == 0:
	case instruction == "FROM":
		d.current = cmp.Or(d.stageByName[strings.ToLower(words[0])], d.global).clone()
		d.current.baseImage = cmp.Or(d.current.baseImage, words[0])
		d.stageByName[strconv.Itoa(d.stageCount)] = d.current
		if d.stageCount++; len(words) == 3 {
			d.stageByName[strings.ToLower(words[2])] = d.current
		}
	case instruction == "WORKDIR":
		s.workDir = joinUnlessAbsolute(s.workDir, words[0])
	case instruction == "ARG", instruction == "ENV":
		d.readVariables(words, instruction == "ENV")
	case instruction == "EXPOSE":
		if port, err := strconv.Atoi(strings.TrimSuffix(words[0], "/tcp")); err == nil {
			s.ports = append(s.ports, port)
		}
	case instruction == "COPY", instruction == "ADD":
		d.readCopy(flags, words[:len(words)-1], joinUnlessAbsolute(s.workDir, words[len(words)-1]))
	}
}

func (d *dockerfile) readVariables(words []string, isEnv bool) {
	if isEnv && !strings.Contains(words[0], "=") {
		words = []string{words[0] + "=" + strings.Join(words[1:], " ")}
	}
	for _, word := range words {
		if name, value, _ := strings.Cut(word, "="); isEnv {
			d.current.variables[name], d.current.env[name] = value, value
		} else {
			d.current.variables[name] = cmp.Or(d.args[name], value, d.current.variables[name])
		}
	}
}

func (d *dockerfile) readCopy(flags string, sources []string, target string) {
	s, root := d.current, d.current.context
	var from *stage
	if m := d.compiled(`--from=(\S+)`).FindStringSubmatch(flags); m != nil {
		if from, root = d.stageByName[strings.ToLower(m[1])], "/"; from == nil {
			return
		}
	}
	for _, source := range sources {
		// Only the files can tell whether the target is the copy itself or its folder.
		source = path.Join(root, source)
		s.copies = append(s.copies, copied{from, source, target}, copied{from, source, path.Join(target, path.Base(source))})
		// What a build makes beside the list of its libraries is at the same place in the folder.
		if d.matches(dependencyFile, strings.ReplaceAll(source, "*", "")) {
			s.copies = append([]copied{{from, path.Dir(source), strings.TrimSuffix(target, "/"+path.Base(source))}}, s.copies...)
		}
	}
}

func (d *dockerfile) readGoBuilds(text string) {
	s, dir := d.current, d.current.workDir
	for _, words := range callsOf(text, s.variables, nil) {
		last, output := words[len(words)-1], slices.Index(words, "-o")+1
		if words[0] == "cd" {
			dir = joinUnlessAbsolute(dir, last)
		}
		if !slices.Contains(words, "go") || output == 0 || output == len(words) {
			continue
		}
		if output == len(words)-1 || strings.HasPrefix(last, "-") {
			last = "."
		}
		s.copies = append(s.copies, copied{s.clone(), joinUnlessAbsolute(dir, packageOf(last)), joinUnlessAbsolute(dir, words[output])})
	}
}

// packageOf returns the folder of an argument of go build or go run.
func packageOf(argument string) string {
	if path.Ext(argument) == ".go" || path.Base(argument) == "..." {
		return path.Dir(argument)
	}
	return argument
}
