package rabbitbroker

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// These are the names of a managed server's files and folders.
const (
	configFile  = "rabbitmq.config"
	pluginsFile = "enabled_plugins"
	dataFolder  = "data"
	logFolder   = "log"
	homeFolder  = "home"
	cookieFile  = homeFolder + "/.erlang.cookie"

	// enabledPlugins is the content of pluginsFile.
	enabledPlugins = "[rabbitmq_management].\n"
)

// createFiles creates the folders, and the files that do not change between restarts.
func (c *childProcesses) createFiles() error {
	for _, dir := range []string{"", dataFolder, logFolder, homeFolder} {
		if err := os.Mkdir(c.pathInServerDir(dir), 0o700); err != nil {
			return fmt.Errorf("make the broker's folder: %w", err)
		}
	}
	for name, text := range map[string]string{pluginsFile: enabledPlugins, cookieFile: c.erlangCookie, preloadFile: preloadScript} {
		// Erlang refuses a cookie file that other users can read.
		if err := os.WriteFile(c.pathInServerDir(name), []byte(text), 0o600); err != nil {
			return fmt.Errorf("write the broker's files: %w", err)
		}
	}
	return nil
}

// configFileText returns the server's configuration file. The file uses Erlang terms, because the newer format
// makes the start almost a second slower. The server listens on the given address for clients and for the
// management API. Message tracing is on from the start for the given virtual hosts. The default virtual host "/"
// is not created, so a client that uses it by mistake gets an error.
func configFileText(p ports, listen, password string, traced []string) string {
	names := make([]string, len(traced))
	for i, name := range traced {
		names[i] = erlangBinary(name)
	}
	var listeners []string
	for _, port := range p.amqpPorts() {
		listeners = append(listeners, fmt.Sprintf("{%q, %d}", listen, port))
	}
	return fmt.Sprintf(`[
 {rabbit, [
  {tcp_listeners, [%s]},
  {default_user, %s},
  {default_pass, %s},
  {default_vhost, %s},
  {trace_vhosts, [%s]},
  {disk_free_limit, 1048576},
  {quorum_tick_interval, %d},
  {collect_statistics_interval, 60000}
 ]},
 {rabbitmq_management_agent, [{disable_metrics_collector, true}]},
 {rabbitmq_management, [{tcp_config, [{port, %d}, {ip, %q}]}]}
].
`, strings.Join(listeners, ", "), erlangBinary(server.User), erlangBinary(password), erlangBinary(server.User), strings.Join(names, ", "), quorumTickInterval.Milliseconds(), p.managementAPIPort, listen)
}

// erlangBinary formats a text as an Erlang binary literal. The text must not contain quotes.
func erlangBinary(text string) string { return `<<"` + text + `">>` }

// environment returns the harness's environment with the settings for a managed server. It removes variables that
// are meant for another RabbitMQ on this machine.
func (c *childProcesses) environment() []string {
	// The start script splits these arguments at spaces, so none may contain one.
	arguments := []string{
		"-noinput",
		// By default, the server binds its threads to processors, which the target needs too. It also prepares for a million
		// Erlang processes, and has ten threads for files, each of which is looked at before the clock skips.
		"+stbt", "u", "+P", "262144", "+SDio", "4",
		// If the node's name is on the command line, the server skips its check for a running port mapper. That
		// check starts another program and takes almost a second.
		"-sname", c.erlangNodeName(), "-start_epmd", "false",
		"-kernel", "inet_dist_use_interface", "{127,0,0,1}",
		"inet_dist_listen_min", strconv.Itoa(c.ports.erlangDistributionPort), "inet_dist_listen_max", strconv.Itoa(c.ports.erlangDistributionPort),
	}
	env := append(removeEnvVariables(os.Environ(), "RABBITMQ_", "ERL_", "HOME=", "NOTIFY_SOCKET="),
		"HOME="+c.pathInServerDir(homeFolder),
		"ERL_EPMD_PORT="+strconv.Itoa(c.ports.epmdPort),
		"ERL_EPMD_ADDRESS=127.0.0.1",
		"ERL_AFLAGS=-run file eval "+preloadFile, // these flags come before those that start the server
		"RABBITMQ_CONF_ENV_FILE=/dev/null",
		"RABBITMQ_CONFIG_FILE="+c.pathInServerDir(configFile),
		"RABBITMQ_ADVANCED_CONFIG_FILE="+c.pathInServerDir("none"),
		"RABBITMQ_ENABLED_PLUGINS_FILE="+c.pathInServerDir(pluginsFile),
		"RABBITMQ_MNESIA_BASE="+c.pathInServerDir(dataFolder),
		"RABBITMQ_LOG_BASE="+c.pathInServerDir(logFolder),
		"RABBITMQ_LOGS=-",
		"RABBITMQ_PID_FILE="+c.pathInServerDir("pid"),
		"RABBITMQ_NODENAME="+c.erlangNodeName(),
		"RABBITMQ_DIST_PORT="+strconv.Itoa(c.ports.erlangDistributionPort),
		// Without this variable, the server would run as a child of a shell and not of the harness. The variable
		// also makes the server read standard input, so -noinput is set above.
		"RABBITMQ_ALLOW_INPUT=1",
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+strings.Join(arguments, " "),
	)
	if c.usesOnlyNeededPlugins {
		env = append(env, "RABBITMQ_SCRIPTS_DIR="+c.pathInServerDir(minimalInstallFolder+"/sbin"), "RABBITMQ_PLUGINS_DIR="+c.pathInServerDir(minimalInstallFolder+"/plugins"))
	}
	return env
}

func (c *childProcesses) erlangNodeName() string { return server.ClientName + "@localhost" }
