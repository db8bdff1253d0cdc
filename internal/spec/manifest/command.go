package manifest

// Command is a command that is no role, such as a build step. A manifest may write a
// command as a list of words.
type Command struct {
	// Run is the program and its arguments.
	Run []string `yaml:"run"`
	// Dir is the working directory, relative to the manifest. The default is the manifest's folder.
	Dir string `yaml:"dir,omitempty"`
	// Settings is like [Process.Settings].
	Settings []Settings `json:",omitempty" yaml:"settings,omitempty"`
	// Env holds extra environment variables for the command.
	Env map[string]string `yaml:"env,omitempty"`
}

// Schema says how to create the template database that each trial gets a copy of. A manifest may also write it as
// a list of files, or as the words "by app".
type Schema struct {
	// Files are SQL files, relative to the manifest, applied in order.
	Files []string `yaml:"files,omitempty"`
	// Run is a migration command with its arguments. It runs after the files, and its templates can use the
	// address of the template database.
	Run []string `yaml:"run,omitempty"`
	// Dir is the command's working directory, relative to the manifest.
	Dir string `yaml:"dir,omitempty"`
	// Settings is like [Process.Settings].
	Settings []Settings `json:",omitempty" yaml:"settings,omitempty"`
	// Env is added to the command's environment. Its values may contain the same templates as Run.
	Env map[string]string `yaml:"env,omitempty"`
	// ByApp means that the app creates the tables. The harness starts the app once on the template database, waits
	// until it is ready, and stops it. The files are applied before that.
	ByApp bool `yaml:"by-app,omitempty"`
	// ByConsumer is like ByApp for the [Database] of a consumer. The other roles run beside that consumer.
	ByConsumer bool `yaml:"by-consumer,omitempty"`
	// These fields are those of a [Container]. With one, the migration runs from that image, and Run is optional.
	Image      string `json:",omitempty" yaml:"image,omitempty"`
	Dockerfile string `json:",omitempty" yaml:"dockerfile,omitempty"`
	Context    string `json:",omitempty" yaml:"context,omitempty"`
	Compose    string `json:",omitempty" yaml:"compose,omitempty"`
	Service    string `json:",omitempty" yaml:"service,omitempty"`

	fromCompose *Container // set when the compose file has been read
}

// Command returns the migration command. If there is none, the result's Run is empty.
func (s Schema) Command() Command { return Command{Run: s.Run, Dir: s.Dir, Env: s.Env} }
