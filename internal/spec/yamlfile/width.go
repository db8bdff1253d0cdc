package yamlfile

import (
	"fmt"

	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// MaxKeys limits the keys of one mapping, and also the keys and list items of one file that have no value. The parser's
// time grows with the square of each number: it copies the rest of a mapping for each key, and the rest of the file for
// each missing value.
const MaxKeys = 1000

// CheckWidth returns an error and its position if a text exceeds [MaxKeys]. It takes linear time, because it only splits
// the text into tokens.
func CheckWidth(text []byte) (Position, error) {
	defer func() { _ = recover() }() // the parser meets the same panic of the library, and reports it
	if len(text) <= 2*MaxKeys {      // a key takes at least two bytes
		return Position{}, nil
	}
	var tokens []*token.Token
	for _, t := range lexer.Tokenize(string(text)) {
		if t.Type != token.CommentType {
			tokens = append(tokens, t)
		}
	}
	var open openCollections
	emptyCount, keyColumn := 0, 0
	for i, t := range tokens {
		at, keyCount, isEmpty := positionOf(t), 0, false
		if i == 0 || positionOf(tokens[i-1]).Line < at.Line || tokens[i-1].Type == token.SequenceEntryType {
			keyColumn = at.Column
		}
		switch isInBrackets := open.isInBrackets(); {
		case t.Type == token.MappingStartType, t.Type == token.SequenceStartType:
			open = append(open, collection{opener: t.Type})
		case isInBrackets && (t.Type == token.MappingEndType || t.Type == token.SequenceEndType):
			open = open[:len(open)-1]
		case isInBrackets && t.Type == token.CollectEntryType:
			keyCount, isEmpty = open.endEntry(tokens[i-1])
		case isInBrackets:
			open[len(open)-1].hasColon = open[len(open)-1].hasColon || t.Type == token.MappingValueType
		case t.Type == token.MappingValueType, t.Type == token.MappingKeyType:
			keyCount, isEmpty = open.addKey(keyColumn), lacksValue(t, keyColumn, tokens[i+1:])
		case t.Type == token.SequenceEntryType:
			open.closeDeeperThan(at.Column)
			isEmpty = lacksValue(t, at.Column, tokens[i+1:])
		}
		if keyCount > MaxKeys {
			return at, fmt.Errorf("a mapping has more than %d keys; leave some out", MaxKeys)
		}
		if isEmpty {
			if emptyCount++; emptyCount > MaxKeys {
				return at, fmt.Errorf("more than %d keys and list items have no value; leave them out", MaxKeys)
			}
		}
	}
	return Position{}, nil
}

// lacksValue reports whether nothing belongs to the colon or the dash of an entry that begins in the column.
func lacksValue(mark *token.Token, column int, rest []*token.Token) bool {
	if len(rest) == 0 {
		return true
	}
	next := positionOf(rest[0])
	isListOfKey := mark.Type == token.MappingValueType && rest[0].Type == token.SequenceEntryType // it needs no indentation
	return next.Line > positionOf(mark).Line && (next.Column < column || next.Column == column && !isListOfKey)
}

// collection is an indented mapping, or a mapping or a list in brackets.
type collection struct {
	opener           token.Type // the bracket, if there is one
	column, keyCount int
	hasColon         bool // the latest entry in brackets has a colon
}

// openCollections lists the collections around a token, from the outside in.
type openCollections []collection

func (open openCollections) isInBrackets() bool {
	return len(open) > 0 && open[len(open)-1].opener != token.UnknownType
}

func (open *openCollections) closeDeeperThan(column int) {
	for len(*open) > 0 && (*open)[len(*open)-1].column > column {
		*open = (*open)[:len(*open)-1]
	}
}

// addKey returns how many keys the indented mapping in the column now has.
func (open *openCollections) addKey(column int) int {
	if open.closeDeeperThan(column); len(*open) == 0 || (*open)[len(*open)-1].column < column {
		*open = append(*open, collection{column: column})
	}
	inner := &(*open)[len(*open)-1]
	inner.keyCount++
	return inner.keyCount
}

// endEntry is called at a comma in brackets, with the token before it.
func (open openCollections) endEntry(last *token.Token) (keyCount int, isEmpty bool) {
	inner := &open[len(open)-1]
	if inner.opener != token.MappingStartType {
		return 0, false
	}
	isEmpty = !inner.hasColon || last.Type == token.MappingValueType
	inner.keyCount, inner.hasColon = inner.keyCount+1, false
	return inner.keyCount + 1, isEmpty // another key follows the comma
}
