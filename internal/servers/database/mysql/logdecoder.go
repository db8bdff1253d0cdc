package mysql

import (
	"strconv"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// logPosition is a place in the binary log.
type logPosition struct {
	file   string
	offset uint32
}

// number returns the position in the form that the codec gives it too.
func (p logPosition) number() int64 {
	file, _ := strconv.ParseInt(p.file[strings.LastIndexByte(p.file, '.')+1:], 10, 32) // every name ends with its number
	return file<<32 | int64(p.offset)
}

// logDecoder turns the events of the log into commits. It does no I/O.
type logDecoder struct {
	// position is the end of the last event, and resumeAt that of the last event outside a transaction.
	position, resumeAt logPosition
	commitsByDatabase  map[string][]database.Commit // only the watched ones have an entry
	isOwnSession       map[uint32]bool
	commitTime         func(logged time.Time) time.Time

	open          openTransaction
	preparedByXID map[string]map[string][]outboxrow.Change
}

type openTransaction struct {
	changesByDatabase map[string][]outboxrow.Change
	loggedAt          time.Time
	xid               string
	isOwn             bool
}

func newLogDecoder(from logPosition, commitTime func(time.Time) time.Time) *logDecoder {
	return &logDecoder{
		position: from, resumeAt: from, commitTime: commitTime, commitsByDatabase: map[string][]database.Commit{},
		isOwnSession: map[uint32]bool{}, preparedByXID: map[string]map[string][]outboxrow.Change{},
	}
}

func (d *logDecoder) watch(name string) { d.commitsByDatabase[name] = nil }

// rewind forgets a transaction that has arrived only in part, and returns where a new stream has to begin.
func (d *logDecoder) rewind() logPosition {
	d.position, d.open = d.resumeAt, openTransaction{}
	return d.resumeAt
}

func (d *logDecoder) add(e *replication.BinlogEvent) {
	if rotate, ok := e.Event.(*replication.RotateEvent); ok {
		d.position = logPosition{string(rotate.NextLogName), uint32(rotate.Position)}
		d.resumeAt, d.open = d.position, openTransaction{}
		return
	}
	if e.Header.EventType == replication.FORMAT_DESCRIPTION_EVENT { // every stream begins with it, and its position may be made up
		return
	}
	d.position.offset = max(d.position.offset, e.Header.LogPos)
	d.addContent(e)
}

func (d *logDecoder) addContent(e *replication.BinlogEvent) {
	switch event := e.Event.(type) {
	case *replication.GTIDEvent:
		d.open = openTransaction{loggedAt: event.ImmediateCommitTime()}
	case *replication.MariadbGTIDEvent:
		d.open = openTransaction{}
	case *replication.TransactionPayloadEvent:
		for _, inner := range event.Events {
			d.addContent(inner)
		}
	case *replication.RowsEvent:
		if name := string(event.Table.Schema); d.isWatched(name) {
			d.addChanges(name, changesOf(event)...)
		}
	case *replication.XIDEvent:
		d.commit()
	case *replication.QueryEvent:
		d.addStatement(event)
	case *replication.GenericEvent:
		if e.Header.EventType == replication.XA_PREPARE_LOG_EVENT && len(event.Data) > 0 {
			d.prepare(event.Data[0] != 0)
		}
	}
}

func (d *logDecoder) isWatched(name string) bool {
	_, is := d.commitsByDatabase[name]
	return is
}

func (d *logDecoder) addChanges(name string, changes ...outboxrow.Change) {
	if d.open.changesByDatabase == nil {
		d.open.changesByDatabase = map[string][]outboxrow.Change{}
	}
	d.open.changesByDatabase[name] = append(d.open.changesByDatabase[name], changes...)
}

var (
	xaPattern       = lazyregexp.New(`^XA (END|COMMIT|ROLLBACK) (\S+)`)
	truncatePattern = lazyregexp.New("(?i)^\\s*truncate\\s+(?:table\\s+)?(?:`?\\w+`?\\.)?`?([^`\\s;]+)")
)

func (d *logDecoder) addStatement(event *replication.QueryEvent) {
	statement := string(event.Query)
	xa, truncate := xaPattern.FindStringSubmatch(statement), truncatePattern.FindStringSubmatch(statement)
	switch {
	case statement == "BEGIN":
		d.open.isOwn = d.isOwnSession[event.SlaveProxyID]
	case statement == "COMMIT": // the tables know no transactions
		d.commit()
	case truncate != nil && d.isWatched(string(event.Schema)):
		d.addChanges(string(event.Schema), outboxrow.NewChange(outboxrow.Truncate, truncate[1], spellName(truncate[1]), ""))
		d.commit()
	case xa != nil && xa[1] == "END":
		d.open.xid = xa[2]
	case xa != nil:
		if xa[1] == "COMMIT" {
			d.open.changesByDatabase = d.preparedByXID[xa[2]]
		}
		delete(d.preparedByXID, xa[2])
		d.commit()
	}
}

// prepare keeps the rows of an XA transaction, which the log has even if it is rolled back later.
func (d *logDecoder) prepare(isOnePhase bool) {
	if !isOnePhase {
		d.preparedByXID[d.open.xid], d.open.changesByDatabase = d.open.changesByDatabase, nil
	}
	d.commit()
}

func (d *logDecoder) commit() {
	for name, changes := range d.open.changesByDatabase {
		if !d.open.isOwn {
			c := database.Commit{Position: d.position.number(), CommittedAt: d.commitTime(d.open.loggedAt), Changes: changes}
			d.commitsByDatabase[name] = append(d.commitsByDatabase[name], c)
		}
	}
	d.resumeAt, d.open = d.position, openTransaction{}
}
