package brokers

// AddressName matches the name of an environment variable that holds the address of a server.
const AddressName = `(URLS?|URIS?|DSN|CONNECTION_?(STRING)?|ADDR(ESS)?(ES|S)?|SERVERS|BROKERS?|BOOTSTRAP|HOSTS|ENDPOINTS?|LIST|SEEDS)$`

// Hints tells init how a broker appears in the files of a service. Its patterns are regular expressions, and an empty one
// matches nothing. The name of a variable is matched in upper case.
type Hints struct {
	// Libraries matches a client library in a list of dependencies.
	Libraries string
	// Names matches the name of a variable that is about this broker, and Addresses the value of one.
	Names, Addresses string
	// SharedNames is like Names, for a service that is already known to use this broker.
	SharedNames string
	// ImpliedVariables are read by every client although no file names them, and SpringVariables by Spring Boot. Spaces
	// separate the names.
	ImpliedVariables, SpringVariables string
	// Variables lists those that hold something else than the usual URL, host, port or login. The first match counts.
	Variables []Variable
	// SideServices are commands that start such a server on {{.Port}}, for a service that uses it only as a cache.
	SideServices []string
	// HasNoLogin means that a trial has no user and no password for this broker.
	HasNoLogin bool
	// NeedsTemplates means that the values in a service's files do not work in a trial, even with isolate.
	NeedsTemplates bool
	// NodeLibrariesWithoutURLLogin matches a package.json whose client cannot read a login in a URL.
	NodeLibrariesWithoutURLLogin string
}

// Variable says what an environment variable must hold in a trial.
type Variable struct {
	// Name and Value are regular expressions, of which one may be left out.
	Name, Value string
	// Template may refer to a group of Value, as in ${1}.
	Template string
}
