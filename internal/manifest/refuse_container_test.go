package manifest

// containerRefusals are more of [refusals], for roles in containers. The relay of the
// sound manifest is the one that is changed.
var containerRefusals = []refusal{
	{"an image and a Dockerfile", "{start: [./relay], replicas: 2}", "{image: a, dockerfile: schema.sql}",
		`m.yaml:8:8: relay: image and dockerfile are set; keep one of them: image for an image that is there, dockerfile for one to build, compose for a service of a compose file`},
	{"an image with a blank", "{start: [./relay], replicas: 2}", "{image: 'docker run a'}",
		`m.yaml:8:16: relay.image: "docker run a" is the name of no image; write one as docker run takes it: ghcr.io/me/shop:latest`},
	{"a Dockerfile that is not there", "{start: [./relay], replicas: 2}", "{dockerfile: relay/Dockerfile}",
		`m.yaml:8:21: relay.dockerfile: there is no file relay/Dockerfile; paths start at the manifest's folder`},
	{"a context that is not there", "{start: [./relay], replicas: 2}", "{dockerfile: schema.sql, context: relay}",
		`m.yaml:8:21: relay.dockerfile: schema.sql is not in the folder relay, which is all that the build sees; write a context that holds both`},
	{"a context without a Dockerfile", "{start: [./relay], replicas: 2}", "{image: a, context: relay}",
		`m.yaml:8:28: relay.context: it is what a build sees, and there is none; write dockerfile too, or leave it out`},
	{"a service without a file, and the other way round", "{start: [./relay], replicas: 2}", "{image: a, service: b}",
		`m.yaml:8:28: relay.service: it is one of a compose file, and there is none; write compose too: {compose: docker-compose.yml, service: b}`},
	{"a compose file without a service", "{start: [./relay], replicas: 2}", "{compose: compose.yml}",
		`m.yaml:8:8: relay.service: it is missing; write which service of compose.yml plays the role`},
	{"a compose file of a manifest that is none", "{start: [./relay], replicas: 2}", "{compose: compose.yml, service: a}",
		`m.yaml:8:18: relay.compose: compose works only in a manifest that is loaded from a file; write image or dockerfile`},
	{"what only containers have", "replicas: 2}", "port: 80, hosts: {db: postgres}, context: a, service: b}",
		`m.yaml:8:33: relay.port: it is of a role in a container, and this one runs in none; leave it out, and have the process listen on {{.Port}}, or say which container: image for an image that is there, dockerfile for one to build, compose for a service of a compose file
m.yaml:8:44: relay.hosts: it is of a role in a container, and this one runs in none; leave it out, or say which container: image for an image that is there, dockerfile for one to build, compose for a service of a compose file
m.yaml:8:69: relay.context: it is of a role in a container, and this one runs in none; leave it out, or say which container: image for an image that is there, dockerfile for one to build, compose for a service of a compose file
m.yaml:8:81: relay.service: it is of a role in a container, and this one runs in none; leave it out, or say which container: image for an image that is there, dockerfile for one to build, compose for a service of a compose file`},
	{"a host that leads nowhere", "{start: [./relay], replicas: 2}", "{image: a, port: 65536, dir: app, hosts: {db: postgre, 'a b': broker}}",
		`m.yaml:8:25: relay.port: 65536 is no port; write 1 to 65535
m.yaml:8:37: relay.dir: the role runs in a container: write the whole path there, such as /app, or leave it out for the image's own
m.yaml:8:54: relay.hosts.db: "postgre" is none of the harness's servers; did you mean "postgres"?
m.yaml:8:70: relay.hosts.a b: "a b" is no host's name`},
	{"sql in a container", "  stdio: true", "  sql: [SELECT 1]\n  image: a",
		`m.yaml:3:1: app: sql is run by the harness's own process, which is in no container; leave out image, dockerfile and compose
m.yaml:3:1: app: sql is run by the harness's own process; leave out start, dir and env`},
}
