package database

import (
	"context"
	"errors"
	"time"

	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// This file has what only some engines can do. A caller asks for an ability with a type assertion, and does without it if the
// assertion fails.

// Slotted is a [Database] whose server keeps its log for named readers.
type Slotted interface {
	// Slots lists the replication slots of the database, except the harness's own.
	Slots(ctx context.Context) ([]Slot, error)
	// CreateSlot creates a slot that lasts as long as the database. The error is [ErrSlotExists] if its name is taken.
	CreateSlot(ctx context.Context, slot LogicalSlot) error
	// SkipToEndOfLog keeps all changes so far from the readers of the slots. None of them may be connected.
	SkipToEndOfLog(ctx context.Context) error
	// OpenTransactions lists the open transactions of the whole server.
	OpenTransactions(ctx context.Context) ([]OpenTransaction, error)
	// AdvanceLog writes to the log from a database that no trial uses, and returns the position after that write.
	AdvanceLog(ctx context.Context) (position int64, err error)
	// Checkpoint lets the slots release the log, and returns the position that their readers have to confirm for that.
	Checkpoint(ctx context.Context) (position int64, err error)
}

// ErrSlotExists means that another database of the server has a replication slot of that name.
var ErrSlotExists = errors.New("the replication slot exists")

// SlotLister is a [Session] whose statements can create replication slots.
type SlotLister interface {
	// ListLogicalSlots returns the lasting replication slots of the session's database. Its copies will lack them.
	ListLogicalSlots(ctx context.Context) ([]LogicalSlot, error)
}

// BaseKeeper is a [Server] that copies a database much faster than it loads a dump.
type BaseKeeper interface {
	// SetTemplateOnBase is [Server.SetTemplate] with load before apply. It keeps the result of load for the next call with the
	// same key. It returns the slots that load has created.
	SetTemplateOnBase(ctx context.Context, key string, load, apply CreateSchema) ([]LogicalSlot, error)
}

// IdleSessionCloser is a [Server] that closes idle sessions by the clock that skips.
type IdleSessionCloser interface {
	// IdleTimeout returns how long a new session may be idle, unless it sets a timeout of its own.
	IdleTimeout(ctx context.Context) (time.Duration, error)
}

// TransactionEnder is a [Server] that may end an idle transaction by the real clock.
type TransactionEnder interface {
	// TransactionTimeout returns the longest such timeout that the server, a database or a role has, or 0.
	TransactionTimeout(ctx context.Context) (time.Duration, error)
}

// ManyRows is the size from which a table or a result is too large to be read or changed all the time.
const ManyRows = 2000

// Narrowing is a [Database] that can tell new rows from those of a [BaseKeeper]'s dump.
type Narrowing interface {
	// NewRowConditions returns two conditions for a large table of an untouched database, which hold for its other copies too.
	// The first selects all rows that were written after the dump. The second needs no scan, and selects those that a sequence
	// numbers from now on. Each is "" if there is none.
	NewRowConditions(ctx context.Context, table string) (written, added string)
}

// Inventoried is a [Database] whose settings can make a crash destroy what was committed.
type Inventoried interface {
	TakeInventory(ctx context.Context) (server.LossFinder, error)
}

// Deferring is a [Database] whose triggers can write during a commit.
type Deferring interface {
	HasDeferredTriggers(ctx context.Context) (bool, error)
}

// Replicated is a [Server] that may be able to start a standby.
type Replicated interface {
	// WhyNoStandby says why a managed server can have no standby, or returns "".
	WhyNoStandby() string
}

// Poolable is a [Server] that PgBouncer can stand in front of.
type Poolable interface {
	// MayRequireSCRAM reports whether the target's clients may have been asked for SCRAM.
	MayRequireSCRAM() bool
}

// LoginChooser is a managed [Server] that offers its clients only one way to log in, and begins with a fast one.
type LoginChooser interface {
	// RequireSCRAM changes between MD5 and SCRAM for new connections.
	RequireSCRAM(ctx context.Context, isRequired bool) error
}

// LoginKeeper is a [Server] on which the names in a login matter to what the session does.
type LoginKeeper interface {
	// CreateLoginNames creates a role and an empty database with the names that an isolated program logs in with.
	CreateLoginNames(ctx context.Context, user, database string) error
	// ReadLoginSettings returns a function for the logins that are led to a database. It returns the settings, as NAME=value,
	// that make a session of another user behave like one of such a login.
	ReadLoginSettings(ctx context.Context, database string) (func(user, database string, isOwnRole bool) []string, error)
	// NoteSchemaLogin says that a program creates the schema with this login. It does so as the harness's user, and so owns nothing.
	NoteSchemaLogin(user string)
	// KeepPasswords says whether the roles of the next templates keep their own passwords. A program without isolation needs that.
	KeepPasswords(keeps bool)
	// AdmitsOwnRole reports whether a login keeps its user, with the harness's password. Any other becomes the harness's user.
	AdmitsOwnRole(Login) bool
}

// Login is that of a program of the target.
type Login struct {
	Program, User string
	// Obstacle says why it cannot keep its user whatever the schema says, or is empty.
	Obstacle string
}

// Imitator is a [Server] that knows where its databases differ from what the schema describes.
type Imitator interface {
	// Differences returns a phrase for each thing that the trials on the current templates have lacked.
	Differences() []string
}

// Slot is a replication slot of a database. Its positions are byte positions in the write-ahead log (LSNs). A
// position is 0 if the server reports none.
type Slot struct {
	Name string
	// IsActive means that a client is streaming from the slot.
	IsActive bool
	// ConfirmedFlushLSN is the position before which the slot's client has confirmed everything. RestartLSN is the
	// position from which the server keeps the write-ahead log (WAL). RetainedWALBytes is the size of the WAL that
	// the server keeps for this slot.
	ConfirmedFlushLSN, RestartLSN, RetainedWALBytes int64
}

// LogicalSlot is what is needed to create a logical replication slot again.
type LogicalSlot struct{ Name, Plugin string }

// OpenTransaction is an open transaction that has an id, because it wrote or locked a row. Such a transaction
// makes every logical replication slot on the server retain the write-ahead log. The log is retained from the
// transaction's first record until the transaction ends.
type OpenTransaction struct {
	ID string
	// IsFromOtherDatabase means that the transaction belongs to another database or to the server itself.
	IsFromOtherDatabase bool
	// IsPrepared means that the transaction waits for the second phase of its commit.
	IsPrepared bool
	// LockedTables is a comma-separated list of the tables on which the transaction holds a lock stronger than a read
	// lock. It is filled only for sessions of this database.
	LockedTables string
}
