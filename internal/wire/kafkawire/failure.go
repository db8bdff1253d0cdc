package kafkawire

import (
	"fmt"
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
)

// firstErrorCode returns the first error code in a response or in any of its parts, or 0 if there is none.
func firstErrorCode(v reflect.Value) int16 {
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			return firstErrorCode(v.Elem())
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() != reflect.Struct {
			return 0
		}
		for i := range v.Len() {
			if code := firstErrorCode(v.Index(i)); code != 0 {
				return code
			}
		}
	case reflect.Struct:
		if own := v.FieldByName("ErrorCode"); own.IsValid() && own.Kind() == reflect.Int16 && own.Int() != 0 {
			return int16(own.Int())
		}
		for _, field := range v.Fields() {
			if code := firstErrorCode(field); code != 0 {
				return code
			}
		}
	}
	return 0
}

// errorText formats an error code with Kafka's name for it, or returns "" for no error.
func errorText(code int16) string {
	known := kerr.TypedErrorForCode(code)
	switch {
	case known == nil:
		return ""
	case known.Code != code:
		return fmt.Sprintf("%d: an error without a name", code)
	}
	return fmt.Sprintf("%d: %s", code, known.Message)
}
