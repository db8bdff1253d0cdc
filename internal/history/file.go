package history

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
)

// MaxLine is the length of the longest line of a history, in bytes, without
// its newline.
const MaxLine = 8 << 20

// Read reads a history with one JSON object on each line. It does not close r.
//
// Read is strict. It rejects an unknown key, another format version, a gap in the sequence numbers, an event
// without its payload, and a line longer than [MaxLine]. The error gives the line number and says how to fix the
// problem. Read accepts a history that has no end event.
func Read(r io.Reader) ([]Event, error) {
	in := bufio.NewScanner(r)
	in.Buffer(nil, MaxLine+len("\n"))
	var h []Event
	// After a read error, the scanner still returns the incomplete last line.
	for in.Scan() && in.Err() == nil {
		e, err := parseLine(in.Bytes(), len(h)+1)
		if err != nil {
			return nil, fmt.Errorf("history line %d: %w", len(h)+1, err)
		}
		h = append(h, e)
	}
	if err := in.Err(); errors.Is(err, bufio.ErrTooLong) {
		return nil, fmt.Errorf("history line %d: longer than %d bytes; no trial writes such a line, so use the file as the trial wrote it", len(h)+1, MaxLine)
	} else if err != nil {
		return nil, fmt.Errorf("history line %d: reading: %w", len(h)+1, err)
	}
	if len(h) == 0 {
		return nil, errors.New("history: it is empty; give the .jsonl file that a trial wrote")
	}
	return h, nil
}

func parseLine(line []byte, n int) (Event, error) {
	if len(bytes.TrimSpace(line)) == 0 {
		return Event{}, errors.New("the line is empty; remove it, because a history has one JSON object on each line")
	}
	if n == 1 {
		// Check the version before the keys. A newer version may have unknown keys, and an error about the version
		// helps the user more.
		var first struct {
			Trial *struct {
				Version int `json:"version"`
			} `json:"trial"`
		}
		if json.Unmarshal(line, &first) == nil && first.Trial != nil && first.Trial.Version != Version {
			return Event{}, fmt.Errorf("version %d; this outboxtest reads version %d, so use the one that wrote the file", first.Trial.Version, Version)
		}
	}
	var e Event
	d := json.NewDecoder(bytes.NewReader(line))
	d.DisallowUnknownFields()
	if err := d.Decode(&e); err != nil {
		return Event{}, fmt.Errorf("not an event of a history: %w; use the file as the trial wrote it", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return Event{}, errors.New("something follows the JSON object; a history has one object on each line")
	}
	if e.Seq != n {
		return Event{}, fmt.Errorf("seq is %d and should be %d: lines are missing or moved; use the whole file as the trial wrote it", e.Seq, n)
	}
	if err := CheckPayload(e); err != nil {
		return Event{}, err
	}
	if n == 1 && e.Kind != KindTrial {
		return Event{}, fmt.Errorf("the first event is %q and should be %q; use the whole file as the trial wrote it", e.Kind, KindTrial)
	}
	return e, nil
}

// CheckPayload returns an error unless the event carries exactly the payload of its kind.
func CheckPayload(e Event) error {
	payloads := []struct {
		kind    Kind
		present bool
	}{
		{KindTrial, e.Trial != nil},
		{KindCall, e.Call != nil},
		{KindAnswer, e.Answer != nil},
		{KindSkip, e.Skip != nil},
		{KindAppCall, e.AppCall != nil},
		{KindWire, e.Wire != nil},
		{KindProcess, e.Process != nil},
		{KindRun, e.Run != nil},
		{KindFault, e.Fault != nil},
		{KindLedger, e.Ledger != nil},
		{KindProbe, e.Probe != nil},
		{KindDrain, e.Drain != nil},
		{KindProblem, e.Problem != ""},
		{KindSegment, e.Segment > 0},
		{KindStall, e.Stall != nil},
		{KindClock, e.Clock != nil},
		{KindAlarm, e.Alarm != nil},
	}
	known := slices.Contains([]Kind{KindQuiesced, KindRedelivery, KindShortened, KindRelaysHeld, KindEnd}, e.Kind)
	for _, p := range payloads {
		switch {
		case p.kind == e.Kind && !p.present:
			return fmt.Errorf("an event of kind %q without its %q; use the file as the trial wrote it", e.Kind, string(p.kind))
		case p.kind != e.Kind && p.present:
			return fmt.Errorf("an event of kind %q with a %q, which belongs to another kind; use the file as the trial wrote it", e.Kind, string(p.kind))
		case p.kind == e.Kind:
			known = true
		}
	}
	if !known {
		return fmt.Errorf("kind %q does not exist in a history of version %d; use the outboxtest that wrote the file", e.Kind, Version)
	}
	return nil
}

// Write writes a history in the format that [Read] reads. It returns an error if Read would reject an event, or if
// writing to w fails. After an error, w may contain the first part of the history.
func Write(w io.Writer, h []Event) error {
	out := bufio.NewWriter(w)
	var line bytes.Buffer
	encode := json.NewEncoder(&line)
	encode.SetEscapeHTML(false)
	if len(h) == 0 || h[0].Trial == nil || h[0].Trial.Version != Version {
		return fmt.Errorf("writing the history: it does not begin with a trial of version %d", Version)
	}
	for i, e := range h {
		if e.Seq != i+1 {
			return fmt.Errorf("writing event %d of the history: its seq is %d", i+1, e.Seq)
		}
		if err := CheckPayload(e); err != nil {
			return fmt.Errorf("writing event %d of the history: %w", i+1, err)
		}
		line.Reset()
		if err := encode.Encode(e); err != nil {
			return fmt.Errorf("writing event %d of the history: %w", i+1, err)
		}
		if line.Len()-1 > MaxLine {
			return fmt.Errorf("writing event %d of the history: %d bytes on one line, and %d are allowed; place fewer orders in one trial", i+1, line.Len()-1, MaxLine)
		}
		if _, err := out.Write(line.Bytes()); err != nil {
			return fmt.Errorf("writing event %d of the history: %w", i+1, err)
		}
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("writing the history: %w", err)
	}
	return nil
}
