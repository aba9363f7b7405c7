package fields

import (
	"encoding/json"
	"strings"
	"testing"
)

var sample = Object{
	{Name: "claims", Shape: Map{Of: Text}},
	{Name: "claims", OtherName: "json_claims", Shape: Map{Of: JSON}},
	{Name: "forwardGroups", Shape: Set{Of: Text}},
	{Name: "forwardGroups", OtherName: "forward_all_groups", Shape: Boolean},
	{Name: "hosts", Shape: List{Of: Abbreviated{Object{{Name: "host", Shape: Text}}}}},
	{Name: "keys", Shape: TextOrJSON},
	{Name: "maxAge", Shape: Integer},
	{Name: "logoutUri", Shape: RemovableText},
}

func parse(t *testing.T, text string) map[string]any {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()

	var members map[string]any
	if err := decoder.Decode(&members); err != nil {
		t.Fatal(err)
	}
	return members
}

func TestValuesSurviveTheirAttributes(t *testing.T) {
	for _, text := range []string{
		`{}`,
		`{"claims":{"id":"42","large":9007199254740993,"protected":true}}`,
		`{"forwardGroups":true}`,
		`{"forwardGroups":[]}`,
		`{"keys":"https://keys.invalid"}`,
		`{"keys":[{"kty":"EC"}]}`,
		`{"maxAge":0}`,
	} {
		if got := Compact(sample.Encode(sample.Decode(parse(t, text)))); got != text {
			t.Errorf("%s became %s", text, got)
		}
	}
}

func TestValuesHaveOneEncoding(t *testing.T) {
	for text, want := range map[string]string{
		`{"forwardGroups":["b","a","b"]}`: `{"forwardGroups":["a","b"]}`,
		`{"hosts":["b",{"host":"a"}]}`:    `{"hosts":[{"host":"b"},{"host":"a"}]}`,
		`{"logoutUri":""}`:                `{"logoutUri":null}`,
	} {
		if got := Compact(sample.Encode(sample.Decode(parse(t, text)))); got != want {
			t.Errorf("%s became %s, not %s", text, got, want)
		}
	}
}

func TestLocate(t *testing.T) {
	attributes := sample.DecodeAttributes(parse(t, `{"forwardGroups":["a","b"],"hosts":["a","b"]}`))

	for field, want := range map[string][2]string{
		"hosts[1].host":    {"hosts[1]", ""},
		"forwardGroups[1]": {"forward_groups", `"b"`},
		"forwardGroups[9]": {"forward_groups", ""},
		"maxAge":           {"max_age", ""},
		"unknown":          {},
		"":                 {},
	} {
		location := sample.Locate(field, attributes)

		if got := [2]string{location.Path.String(), location.Entry}; got != want {
			t.Errorf("%q is at %q, not %q", field, got, want)
		}
	}
}
