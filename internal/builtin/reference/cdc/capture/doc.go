// Package capture holds the parts of a change data capture relay: the replication slot, the stream of
// transactions, and the source table. The relay itself decides when to create the slot and when to confirm a WAL
// position.
package capture
