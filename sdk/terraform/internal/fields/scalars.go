package fields

import (
	"encoding/json"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// The shapes of single values. Numbers in decoded JSON must be json.Number.
var (
	Text    Shape = text{}
	Boolean Shape = boolean{}
	Integer Shape = integer{}
	// RemovableText is a text whose removal must be explicit. An empty one stands for the null of files.
	RemovableText Shape = removableText{}
	// JSON is any value but a string, as JSON text.
	JSON Shape = jsonText{}
	// TextOrJSON is a string as it is, or any other value as JSON text.
	TextOrJSON Shape = textOrJSON{}
)

type text struct{}

func (text) Type() attr.Type { return types.StringType }

func (text) Encode(value attr.Value) any { return value.(types.String).ValueString() }

func (text) Decode(value any) attr.Value {
	if text, isText := value.(string); isText {
		return types.StringValue(text)
	}
	return types.StringNull()
}

type boolean struct{}

func (boolean) Type() attr.Type { return types.BoolType }

func (boolean) Encode(value attr.Value) any { return value.(types.Bool).ValueBool() }

func (boolean) Decode(value any) attr.Value {
	if flag, isBoolean := value.(bool); isBoolean {
		return types.BoolValue(flag)
	}
	return types.BoolNull()
}

type integer struct{}

func (integer) Type() attr.Type { return types.Int64Type }

func (integer) Encode(value attr.Value) any { return value.(types.Int64).ValueInt64() }

func (integer) Decode(value any) attr.Value {
	number, _ := value.(json.Number)

	parsed, err := number.Int64()
	if err != nil {
		return types.Int64Null()
	}
	return types.Int64Value(parsed)
}

type removableText struct{ text }

func (r removableText) Encode(value attr.Value) any {
	if encoded := r.text.Encode(value); encoded != "" {
		return encoded
	}
	return nil
}

type jsonText struct{ text }

// Encode passes on a text that is not JSON, so that the server judges it.
func (jsonText) Encode(value attr.Value) any {
	text := value.(types.String).ValueString()
	if !json.Valid([]byte(text)) {
		return text
	}

	return json.RawMessage(strings.TrimSpace(text))
}

func (jsonText) Decode(value any) attr.Value {
	if _, isText := value.(string); isText || value == nil {
		return types.StringNull()
	}
	return types.StringValue(Compact(value))
}

type textOrJSON struct{ jsonText }

func (t textOrJSON) Decode(value any) attr.Value {
	if text, isText := value.(string); isText {
		return types.StringValue(text)
	}
	return t.jsonText.Decode(value)
}

// Compact returns a JSON value as Terraform's jsonencode writes it.
func Compact(value any) string {
	// Values that come from JSON or from Encode cannot fail.
	encoded, _ := json.Marshal(value)
	return string(encoded)
}
