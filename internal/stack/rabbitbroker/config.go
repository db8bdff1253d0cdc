package rabbitbroker

import (
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/stack/server"
)

// The files and folders of a managed server.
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
func (c *child) createFiles() error {
	for _, dir := range []string{"", dataFolder, logFolder, homeFolder} {
		if err := os.Mkdir(c.path(dir), 0o700); err != nil {
			return fmt.Errorf("make the broker's folder: %w", err)
		}
	}
	for name, text := range map[string]string{pluginsFile: enabledPlugins, cookieFile: c.cookie} {
		// Erlang refuses a cookie file that other users can read.
		if err := os.WriteFile(c.path(name), []byte(text), 0o600); err != nil {
			return fmt.Errorf("write the broker's files: %w", err)
		}
	}
	return nil
}

// configuration returns the server's configuration as Erlang terms, because the newer format adds almost a second
// to the start. The server listens on the given address for clients and for management. The given virtual hosts
// are traced from the start. There is no virtual host "/", so a client that publishes there gets an error instead
// of going unnoticed.
func configuration(p ports, listen, password string, traced []string) string {
	names := make([]string, len(traced))
	for i, name := range traced {
		names[i] = erlangBinary(name)
	}
	return fmt.Sprintf(`[
 {rabbit, [
  {tcp_listeners, [{%q, %d}]},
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
`, listen, p.amqp, erlangBinary(server.User), erlangBinary(password), erlangBinary(server.User), strings.Join(names, ", "), quorumTick.Milliseconds(), p.management, listen)
}

// erlangBinary formats a text without quotes as an Erlang binary.
func erlangBinary(text string) string { return `<<"` + text + `">>` }

// environment returns the harness's environment with the settings for a managed server. It removes variables that
// are meant for another RabbitMQ on this machine.
func (c *child) environment() []string {
	// The start script splits these arguments at spaces, so none may contain one.
	arguments := []string{
		"-noinput",
		// A node that is named on the command line does not probe for a port mapper. That probe takes a second
		// program and almost a second.
		"-sname", c.node(), "-start_epmd", "false",
		"-kernel", "inet_dist_use_interface", "{127,0,0,1}",
		"inet_dist_listen_min", strconv.Itoa(c.ports.distribution), "inet_dist_listen_max", strconv.Itoa(c.ports.distribution),
	}
	env := append(withoutVariables(os.Environ(), "RABBITMQ_", "ERL_", "HOME=", "NOTIFY_SOCKET="),
		"HOME="+c.path(homeFolder),
		"ERL_EPMD_PORT="+strconv.Itoa(c.ports.mapper),
		"ERL_EPMD_ADDRESS=127.0.0.1",
		"RABBITMQ_CONF_ENV_FILE=/dev/null",
		"RABBITMQ_CONFIG_FILE="+c.path(configFile),
		"RABBITMQ_ADVANCED_CONFIG_FILE="+c.path("none"),
		"RABBITMQ_ENABLED_PLUGINS_FILE="+c.path(pluginsFile),
		"RABBITMQ_MNESIA_BASE="+c.path(dataFolder),
		"RABBITMQ_LOG_BASE="+c.path(logFolder),
		"RABBITMQ_LOGS=-",
		"RABBITMQ_PID_FILE="+c.path("pid"),
		"RABBITMQ_NODENAME="+c.node(),
		"RABBITMQ_DIST_PORT="+strconv.Itoa(c.ports.distribution),
		// Without this variable a shell stays between the harness and the server. With it the server would read
		// standard input, which -noinput prevents.
		"RABBITMQ_ALLOW_INPUT=1",
		"RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="+strings.Join(arguments, " "),
	)
	if c.trimmed {
		env = append(env, "RABBITMQ_SCRIPTS_DIR="+c.path(trimmedFolder+"/sbin"), "RABBITMQ_PLUGINS_DIR="+c.path(trimmedFolder+"/plugins"))
	}
	return env
}

func (c *child) node() string { return server.ClientName + "@localhost" }
