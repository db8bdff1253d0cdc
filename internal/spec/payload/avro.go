package payload

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"time"

	"github.com/twmb/avro"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

type avroSchema struct{ *avro.Schema }

func readAvroSchema(path string) (avroSchema, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return avroSchema{}, err
	}
	schema, err := avro.Parse(string(yamlfile.ToUTF8(text)))
	if err != nil {
		return avroSchema{}, fmt.Errorf("%s is no Avro schema: %w; name one .avsc file that declares all the types that it uses", path, err)
	}
	return avroSchema{schema}, nil
}

// toJSON relies on the library to compare each claimed length with the bytes that remain, before it allocates.
func (s avroSchema) toJSON(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("Obj\x01")) {
		return nil, errors.New("it is a container file, and outboxtest reads only single values")
	}
	var value any
	// Avro's single-object encoding, which Java's generated classes write, is recognized by the schema's fingerprint.
	rest, err := s.DecodeSingleObject(data, &value)
	if err != nil {
		rest, err = s.Decode(data, &value)
	}
	if err != nil {
		return nil, err
	}
	// Avro's data has no field names, so this is often the only sign that it was written with another schema.
	if len(rest) > 0 {
		return nil, fmt.Errorf("the schema's value ends after %d of its %d bytes", len(data)-len(rest), len(data))
	}
	return marshal(avroAsJSON(value))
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
		return uuidAsText(v)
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
