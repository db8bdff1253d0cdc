package sqsbroker

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/outboxtest/outboxtest/internal/stack/java"
	"github.com/outboxtest/outboxtest/internal/stack/server"
)

const (
	// version is the ElasticMQ that is fetched.
	version = "1.7.1"
	// fetchPatience bounds what is done once a user.
	fetchPatience = 10 * time.Minute
	// lookPause is between two looks at something that takes its time.
	lookPause = 10 * time.Millisecond
)

// kit is what an emulator is started from.
type kit struct {
	java, classpath, version string
	// classes is the archive of classes that Java has read and checked before; empty
	// where it could not be made, and a start takes twice the time.
	classes string
}

// install finds a Java and the emulator's archives, and fetches these once into the
// user's cache folder.
func install(ctx context.Context, o server.Options) (kit, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchPatience)
	defer cancel()
	missing := func(way string, err error) error {
		return &server.MissingError{
			What: "SQS", Tried: []server.Attempt{{Way: way, Err: err}},
			Mend: "install a JDK 17 or newer and Maven (apt-get install openjdk-17-jdk-headless maven, brew install openjdk maven), or give the URL of an emulator: sqs://host:port",
		}
	}
	program, err := java.Find(ctx)
	if err != nil {
		return kit{}, missing("Java, for the emulator ElasticMQ", err)
	}
	cache, unlock, err := java.Cache(ctx, "elasticmq-"+version)
	if err != nil {
		return kit{}, err
	}
	defer unlock()
	libs, err := java.Fetch(ctx, cache, o, java.Archive{Group: "org.elasticmq", Artifact: "elasticmq-server_2.13", Version: version})
	if err != nil {
		return kit{}, missing("the archives of the emulator ElasticMQ by mvn", err)
	}
	k := kit{java: program, classpath: filepath.Join(libs, "*"), version: version}
	if k.classes, err = java.Classes(program, libs, cache, func(flag string) error { return train(ctx, k, o, flag) }); err != nil {
		o.Log.Warn("SQS will start slowly", "err", err)
	}
	return k, nil
}

// train runs an emulator that does what emulators do. Measured with Java 17 on two busy
// cores, in seconds of processor for a start: 3.4 without the archive of classes, 1.9 with it.
func train(ctx context.Context, k kit, o server.Options, flag string) error {
	o.Log.Info("preparing the classes of ElasticMQ, once for all runs")
	ctx, cancel := context.WithTimeout(ctx, server.StartPatience)
	defer cancel()
	c, err := startChild(ctx, k, o, flag)
	if err != nil {
		return err
	}
	return java.End(ctx, c.Process())
}

// exercise sends and receives, so that Java has read the classes for it: the first clients
// would wait for that, and try again.
func exercise(ctx context.Context, c *client) error {
	queue, err := c.create(ctx, "exercise")
	if err != nil {
		return err
	}
	return errors.Join(
		c.ask(ctx, send, map[string]any{"QueueUrl": queue, "MessageBody": "exercise"}, nil),
		c.ask(ctx, receive, map[string]any{"QueueUrl": queue, "WaitTimeSeconds": 1}, nil),
		c.ask(ctx, "GetQueueAttributes", map[string]any{"QueueUrl": queue, "AttributeNames": []string{"All"}}, nil),
		c.delete(ctx, queue))
}
