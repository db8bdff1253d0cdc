package outboxrow

// Alteration says how a value of an event differs from the value in its outbox row.
type Alteration string

// These constants are the values of [Alteration].
const (
	AlterationRounded Alteration = "rounded" // a number has lost digits
	AlterationShifted Alteration = "shifted" // a time is off by the offset of a time zone
	AlterationStale   Alteration = "stale"   // the event has what a row held before the change that it announces
	AlterationOther   Alteration = "other"
)

// Mismatch is a key under which an event and its outbox row have different values.
type Mismatch struct {
	Order   string `json:"order"`
	EventID string `json:"event_id,omitempty"`
	// Table is the table of the row. It is empty for a logical decoding message.
	Table string `json:"table,omitempty"`
	// Key is the path of the value in the row, such as invoice or lines[].price.
	Key string `json:"key"`
	// InRow and InEvent are the two values. A long value is cut to the part in which they differ.
	InRow   string     `json:"in_row"`
	InEvent string     `json:"in_event"`
	How     Alteration `json:"how"`
}
