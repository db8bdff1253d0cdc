// Package stack gives a job its servers: one PostgreSQL server and one broker.
//
// [Start] starts both or connects to them. [Stack.Close] drops what the stack created and stops what it started.
// Trials run on a stack one after another. Each trial gets a fresh [postgres.Database], copied from a template,
// and a fresh [broker.Stream]. The harness reads their ledgers on direct connections, never through a trial's
// proxies.
//
// A server that the stack started is called managed. Faults can kill it and restart it on the same port and data.
// A server that the user names by URL is called external. There the stack touches only databases and streams whose
// names have the form outboxtest_RUN_N.
//
// Everything that could outlive the harness is registered with the guard process before it is created. [Undoers]
// tells the guard how to remove it.
package stack
