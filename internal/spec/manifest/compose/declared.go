package compose

// Declared is a service as the file writes it. Unlike in a [Service], no address is rewritten and no other file is read.
type Declared struct {
	Name, Image string
	IsBuilt     bool
	// Command has one element if the file writes the command as a line for a shell.
	Command []string
	Env     map[string]string
	// Mounts is as in [Service].
	Mounts map[string]string
}

// Declared returns all services, sorted by name. It leaves out the values that it cannot read.
func (c *File) Declared() (services []Declared) {
	for _, name := range c.ServiceNames() {
		s, _ := c.serviceMapping(name)
		d := Declared{Name: name, Image: s.stringValue("image"), IsBuilt: s.hasKey("build"), Command: s.commandWords("command"), Env: s.variableMap("environment"), Mounts: s.bindMounts()}
		if line, ok := s.valueByKey["command"].(string); ok {
			d.Command = []string{line}
		}
		services = append(services, d)
	}
	return services
}
