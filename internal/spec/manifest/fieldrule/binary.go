package fieldrule

import (
	"bytes"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
)

// This file finds values in bytes of an unknown format. Pickle, Protobuf, MessagePack and their like all store a text as it is, so
// nothing has to be decoded, and nothing is executed.

const (
	// minIDLength keeps the bytes of numbers and times from passing for an id, which would shift the ids behind them.
	minIDLength = 8
	maxWords    = 1000
	// maxObjectStarts limits the attempts to parse JSON, each of which may read all the data.
	maxObjectStarts = 4
)

var (
	objectStartPattern = regexp.MustCompile(`\{\s*"`)
	jobNamePattern     = lazyregexp.New(`^[A-Za-z_][A-Za-z_.:/-]{3,}(v?\d)?$`)
	wordPattern        = lazyregexp.New(`\w[\w.:/-]{2,}\w`)
	idKeyPattern       = lazyregexp.New(`^[A-Za-z_]+(_id|_uuid|Id|ID)$`)
	uuidPattern        = lazyregexp.New(`[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}`)
)

// isBinary is false for a text in another encoding than UTF-8, unless its first character shows that.
func isBinary(data []byte) bool {
	first, _ := utf8.DecodeRune(data)
	return first == utf8.RuneError || slices.ContainsFunc(data, func(b byte) bool { return b < '\t' || b > '\r' && b < ' ' })
}

// searchBytes returns an object with the keys of the first JSON object in the data, and with the ids around that. A first word that is
// no id gets the key _name, because a job begins with its type.
func searchBytes(data []byte) (document any, hasJSON bool) {
	object, rest := cutJSONObject(data)
	words, name := wordPattern.FindAllString(string(rest), maxWords), ""
	if len(words) > 0 && jobNamePattern.MatchString(words[0]) && !idKeyPattern.MatchString(words[0]) {
		name, words = words[0], words[1:]
	}
	found := idsAmong(words)
	if maps.Copy(found, object); len(found) == 0 {
		return nil, false
	}
	if name != "" && found["_name"] == nil {
		found["_name"] = name
	}
	return found, object != nil
}

func cutJSONObject(data []byte) (object map[string]any, rest []byte) {
	for _, at := range objectStartPattern.FindAllIndex(data, maxObjectStarts) {
		decoder := json.NewDecoder(bytes.NewReader(data[at[0]:]))
		if decoder.UseNumber(); decoder.Decode(&object) == nil {
			return object, slices.Concat(data[:at[0]], []byte{0}, data[at[0]+int(decoder.InputOffset()):])
		}
	}
	return nil, data
}

// idsAmong names an id by the word before it if that is a key such as order_id, and otherwise by its place, as _uuid1 or _id2. UUIDs are
// counted apart, so that no other text can shift them.
func idsAmong(words []string) map[string]any {
	ids, countByKind, key := map[string]any{}, map[string]int{}, ""
	for _, word := range words {
		kind := "_id"
		if uuid := uuidPattern.FindString(word); uuid != "" { // a length or a tag beside it may be a letter
			kind, word = "_uuid", uuid
		}
		switch {
		case idKeyPattern.MatchString(word) && ids[word] == nil:
			key = word
			continue
		case len(word) < minIDLength:
		case key != "":
			ids[key] = word
		default:
			countByKind[kind]++
			ids[kind+strconv.Itoa(countByKind[kind])] = word
		}
		key = ""
	}
	return ids
}
