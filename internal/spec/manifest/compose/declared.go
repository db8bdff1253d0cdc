package compose

import "fmt"

// Declared is a service as the file writes it. Unlike in a [Service], no address is rewritten and no other file is read.
type Declared struct {
	Name, Image string
	IsBuilt     bool
	// Build has only the fields that the key "build" sets.
	Build               Service
	Entrypoint, Command []string
	WorkingDir          string
	Ports               []int
	EnvFiles            []string
	Env                 map[string]string
	// Mounts is as in [Service].
	Mounts map[string]string
}

// Declared returns all services, sorted by name. It leaves out the values that it cannot read.
func (c *File) Declared() (services []Declared) {
	for _, name := range c.ServiceNames() {
		s, _ := c.serviceMapping(name)
		d := Declared{Name: name, Image: s.stringValue("image"), IsBuilt: s.hasKey("build"), Command: s.commandWords("command"), Env: s.variableMap("environment"), Mounts: s.bindMounts()}
		d.Entrypoint, d.WorkingDir, d.Ports = s.commandWords("entrypoint"), s.stringValue("working_dir"), s.tcpPorts()
		if d.IsBuilt {
			s.readBuildSection(&d.Build)
		}
		for _, entry := range s.listValue("env_file") {
			if m, ok := entry.(map[string]any); ok {
				entry = m["path"]
			}
			d.EnvFiles = append(d.EnvFiles, c.resolvePath(fmt.Sprint(entry)))
		}
		services = append(services, d)
	}
	return services
}
