package compose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// mysqlServer describes a service of MySQL or MariaDB by its variables.
func mysqlServer(env map[string]string) composeServer {
	setting := func(name string) string { return cmp.Or(env["MARIADB_"+name], env["MYSQL_"+name]) }
	return composeServer{
		kind: HostPostgres, dialect: databases.MySQLDialect, port: databases.Of(databases.MySQL).DefaultPort,
		user: setting("USER"), password: setting("PASSWORD"), rootPassword: setting("ROOT_PASSWORD"), database: setting("DATABASE"),
	}
}

// emptyPasswordTemplate returns the harness's password for the variable that holds the empty password of MySQL's root, and ""
// for any other.
func emptyPasswordTemplate(name string, servers []composeServer) string {
	list := serversThatVariableMayReferTo(name, servers)
	if len(list) == 1 && list[0].dialect == databases.MySQLDialect && list[0].rootPassword == "" && containsAny(name, "PASS", "PWD") {
		return list[0].templateForField("Password")
	}
	return ""
}

var (
	// mysqlURLPattern has the scheme, the host and the query as its groups.
	mysqlURLPattern = lazyregexp.New(`^([\w+:]*(?:mysql|maria)[\w+:]*)://(?:[^/?]*@)?([^/:?@]*)[^/?]*(?:/[^?]*)?(?:\?(.*))?$`)
	// goDSNPattern has the scheme that golang-migrate wants, the host and the query as its groups.
	goDSNPattern = lazyregexp.New(`^(mysql://)?(?:.*@)?tcp\(([^:)]*)[^)]*\)/[^?]*(?:\?(.*))?$`)
	// tlsParameterPattern matches the names of parameters that a server without TLS cannot satisfy.
	tlsParameterPattern = lazyregexp.New(`ssl|tls|cert|truststore|keystore`)
)

// MySQLAddressTemplate rewrites an address of MySQL so that it points to the harness's server, and keeps its form and its
// options. The address is a URL, a DSN of Go's driver, or a list as PDO and .NET write it. For any other value the result is "".
func MySQLAddressTemplate(value string) string {
	template, _ := mysqlAddressTemplate(value)
	return template
}

// mysqlAddressTemplate also returns the host that the address had.
func mysqlAddressTemplate(value string) (template, host string) {
	query := func(text string) string {
		if parameters, _ := rewriteMySQLParameters(text, "&"); parameters != "" {
			return "?" + parameters
		}
		return ""
	}
	if m := goDSNPattern.FindStringSubmatch(value); m != nil {
		return m[1] + "{{.Database.User}}:{{.Database.Password}}@tcp({{.Database.Addr}})/{{.Database.Name}}" + query(m[3]), m[2]
	}
	if m := mysqlURLPattern.FindStringSubmatch(value); m != nil {
		switch {
		case m[1] == "mysql":
			return "{{.Database.URL}}" + query(m[3]), m[2]
		case strings.HasPrefix(m[1], "jdbc:"): // JDBC takes no login before the host
			return m[1] + "://{{.Database.Addr}}/{{.Database.Name}}" + query(m[3]), m[2]
		}
		return m[1] + "://{{urlquery .Database.User}}:{{urlquery .Database.Password}}@{{.Database.Addr}}/{{.Database.Name}}" + query(m[3]), m[2]
	}
	list := strings.TrimPrefix(value, "mysql:")
	if template, host = rewriteMySQLParameters(list, ";"); host == "" || !strings.Contains(template, "{{.Database.Name}}") {
		return "", ""
	}
	if !strings.Contains(template, "{{.Database.Port}}") {
		template += ";port={{.Database.Port}}"
	}
	return strings.TrimSuffix(value, list) + template, host
}

// rewriteMySQLParameters replaces the address and the login in a list of NAME=value, and leaves out what asks for TLS.
func rewriteMySQLParameters(list, separator string) (template, host string) {
	fieldByName := map[string]string{
		"host": "Host", "server": "Host", "datasource": "Host", "port": "Port", "dbname": "Name", "database": "Name",
		"user": "User", "username": "User", "userid": "User", "uid": "User", "password": "Password", "pwd": "Password",
	}
	var kept []string
	for parameter := range strings.SplitSeq(list, separator) {
		name, value, _ := strings.Cut(parameter, "=")
		key := strings.ToLower(strings.ReplaceAll(name, " ", ""))
		switch field := fieldByName[key]; {
		case field != "":
			if kept = append(kept, name+"={{.Database."+field+"}}"); field == "Host" {
				host, _, _ = strings.Cut(strings.TrimSpace(value), ":")
			}
		case !slices.Contains([]string{"", "socket", "socketpath", "unix_socket"}, key) && !tlsParameterPattern.MatchString(key):
			kept = append(kept, Escape(parameter))
		}
	}
	return strings.Join(kept, separator), host
}
