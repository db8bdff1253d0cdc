package manifest

// containerRefusals are more of [refusals], for roles in containers. The relay of the
// sound manifest is the one that is changed.
var containerRefusals = []refusal{
	{"an image and a Dockerfile", "{start: [./relay], replicas: 2}", "{image: a, dockerfile: schema.sql}",
		`m.yaml:8:8: relay: image and dockerfile are set; keep one of them: image for an existing image, dockerfile for one to build, compose for a service of a compose file`},
	{"an image with a blank", "{start: [./relay], replicas: 2}", "{image: 'docker run a'}",
		`m.yaml:8:16: relay.image: "docker run a" is not an image name; write it as for docker run: ghcr.io/me/shop:latest`},
	{"a Dockerfile that is not there", "{start: [./relay], replicas: 2}", "{dockerfile: relay/Dockerfile}",
		`m.yaml:8:21: relay.dockerfile: there is no file relay/Dockerfile; paths start at the manifest's folder`},
	{"a context that is not there", "{start: [./relay], replicas: 2}", "{dockerfile: schema.sql, context: relay}",
		`m.yaml:8:21: relay.dockerfile: schema.sql is not in the folder relay, which is the build context; write a context that contains the Dockerfile`},
	{"a context without a Dockerfile", "{start: [./relay], replicas: 2}", "{image: a, context: relay}",
		`m.yaml:8:28: relay.context: a build context needs a Dockerfile; write dockerfile too, or leave the key out`},
	{"a service without a file, and the other way round", "{start: [./relay], replicas: 2}", "{image: a, service: b}",
		`m.yaml:8:28: relay.service: a service needs a compose file; write compose too: {compose: docker-compose.yml, service: b}`},
	{"a compose file without a service", "{start: [./relay], replicas: 2}", "{compose: compose.yml}",
		`m.yaml:8:8: relay.service: the key is missing; write which service of compose.yml plays the role`},
	{"a compose file of a manifest that is none", "{start: [./relay], replicas: 2}", "{compose: compose.yml, service: a}",
		`m.yaml:8:18: relay.compose: compose works only in a manifest that is loaded from a file; write image or dockerfile`},
	{"what only containers have", "replicas: 2}", "port: 80, hosts: {db: postgres}, context: a, service: b}",
		`m.yaml:8:33: relay.port: this key needs a container, and the role has none; leave it out, and have the process listen on {{.Port}}, or say which container: image for an existing image, dockerfile for one to build, compose for a service of a compose file
m.yaml:8:44: relay.hosts: this key needs a container, and the role has none; leave it out, or say which container: image for an existing image, dockerfile for one to build, compose for a service of a compose file
m.yaml:8:69: relay.context: this key needs a container, and the role has none; leave it out, or say which container: image for an existing image, dockerfile for one to build, compose for a service of a compose file
m.yaml:8:81: relay.service: this key needs a container, and the role has none; leave it out, or say which container: image for an existing image, dockerfile for one to build, compose for a service of a compose file`},
	{"a host that leads nowhere", "{start: [./relay], replicas: 2}", "{image: a, port: 65536, dir: app, hosts: {db: postgre, 'a b': broker}}",
		`m.yaml:8:25: relay.port: 65536 is not a port; write 1 to 65535
m.yaml:8:37: relay.dir: the role runs in a container: write an absolute path in the container, such as /app, or leave the key out for the image's default
m.yaml:8:54: relay.hosts.db: "postgre" is not one of the harness's servers; did you mean "postgres"?
m.yaml:8:70: relay.hosts.a b: "a b" is not a host name`},
	{"sql in a container", "  stdio: true", "  sql: [SELECT 1]\n  image: a",
		`m.yaml:3:1: app: sql is run by the harness's own process, which is in no container; leave out image, dockerfile and compose
m.yaml:3:1: app: sql is run by the harness's own process; leave out start, dir and env`},
}
