package rabbitbroker

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// minimalInstallFolder is a folder with symbolic links to the server's installation. It links only the plugins
// that are needed.
const minimalInstallFolder = "server"

// linkNeededPlugins creates minimalInstallFolder. RabbitMQ loads about 1500 modules when it starts, and Erlang
// searches the folders of all plugins for each module. An installation has about seventy plugins. With only the
// needed plugins, the start takes 25% less CPU time.
func (c *childProcesses) linkNeededPlugins() error {
	script, err := filepath.EvalSymlinks(c.programs.startScriptPath)
	if err != nil {
		return err
	}
	home := filepath.Dir(filepath.Dir(script))
	needed, err := neededPlugins(filepath.Join(home, "plugins"))
	if err != nil {
		return err
	}
	trimmed := c.pathInServerDir(minimalInstallFolder)
	if err := os.MkdirAll(filepath.Join(trimmed, "plugins"), 0o700); err != nil {
		return err
	}
	links := []string{"sbin", "escript"}
	for _, folder := range needed {
		links = append(links, filepath.Join("plugins", folder))
	}
	for _, link := range links {
		if err := os.Symlink(filepath.Join(home, link), filepath.Join(trimmed, link)); err != nil {
			return err
		}
	}
	return nil
}

// neededPlugins returns the folders in dir that the server and the management plugin depend on, according to their
// .app files. Each plugin is in a folder NAME-VERSION. See https://www.erlang.org/doc/system/applications.html.
func neededPlugins(dir string) ([]string, error) {
	folders := map[string]string{}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if name, _, ok := strings.Cut(e.Name(), "-"); ok {
			folders[name] = e.Name()
		}
	}
	var needed []string
	known := map[string]bool{}
	for queue := []string{"rabbit", "rabbitmq_prelaunch", "rabbitmq_management"}; len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		folder, here := folders[name]
		if known[name] || !here { // an application without a folder is part of Erlang
			continue
		}
		known[name] = true
		needed = append(needed, folder)
		text, err := os.ReadFile(filepath.Join(dir, folder, "ebin", name+".app"))
		if err != nil {
			return nil, err
		}
		queue = append(queue, appFileDependencies(string(text))...)
	}
	if !known["rabbit"] {
		return nil, errors.New("the server is not among its plugins")
	}
	return needed, nil
}

var (
	applicationsPattern = regexp.MustCompile(`applications\s*,\s*\[([^\]]*)\]`) // also matches included_applications and optional_applications
	atomPattern         = regexp.MustCompile(`[a-z][a-z0-9_]*`)
)

// appFileDependencies returns the applications that an .app file depends on.
func appFileDependencies(text string) []string {
	var names []string
	for _, list := range applicationsPattern.FindAllStringSubmatch(text, -1) {
		names = append(names, atomPattern.FindAllString(list[1], -1)...)
	}
	return names
}
