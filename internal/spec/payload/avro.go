package payload

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"time"
	"uuid"

	"github.com/twmb/avro"
)

// avroSchemas lists the schemas that a body may have been written with, the likeliest first.
type avroSchemas []avroSchema

type avroSchema struct {
	*avro.Schema
	// unionIndex is what stands before the value if it was written as one branch of a union.
	unionIndex []byte
}

// toJSON returns the error of the first schema if none fits.
func (all avroSchemas) toJSON(data []byte) (_ []byte, firstErr error) {
	if bytes.HasPrefix(data, []byte("Obj\x01")) {
		return nil, errors.New("it is a container file, and outboxtest reads only single values")
	}
	for _, schema := range all {
		rest, hasIndex := bytes.CutPrefix(data, schema.unionIndex)
		if !hasIndex {
			continue
		}
		value, err := decodeAvro(schema.Schema, rest)
		if err == nil {
			return marshal(avroAsJSON(value))
		}
		firstErr = cmp.Or(firstErr, err)
	}
	return nil, firstErr
}

// decodeAvro relies on the library to compare each claimed length with the bytes that remain, before it allocates.
func decodeAvro(schema *avro.Schema, data []byte) (value any, _ error) {
	// Avro's single-object encoding, which Java's generated classes write, is recognized by the schema's fingerprint.
	rest, err := schema.DecodeSingleObject(data, &value)
	if err != nil {
		rest, err = schema.Decode(data, &value)
	}
	// Avro's data has no field names, so this is often the only sign that it was written with another schema.
	if err == nil && len(rest) > 0 {
		return nil, fmt.Errorf("the schema's value ends after %d of its %d bytes", len(data)-len(rest), len(data))
	}
	return value, err
}

// avroAsJSON replaces the values that package json cannot write, or would write in a form that no rule could use.
func avroAsJSON(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key, child := range v {
			v[key] = avroAsJSON(child)
		}
	case []any:
		for i, child := range v {
			v[i] = avroAsJSON(child)
		}
	case []byte:
		return bytesAsText(v)
	case [16]byte:
		return uuid.UUID(v).String()
	case float32:
		return floatAsJSON(v)
	case float64:
		return floatAsJSON(v)
	case time.Time:
		return v.Format(time.RFC3339Nano)
	case time.Duration:
		return time.Time{}.Add(v).Format("15:04:05.999999")
	case *big.Rat:
		decimals, _ := v.FloatPrec()
		return json.Number(v.FloatString(decimals))
	}
	return value
}
