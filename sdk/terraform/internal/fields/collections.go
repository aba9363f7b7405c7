package fields

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// A List is a list whose order matters.
type List struct{ Of Shape }

func (l List) Type() attr.Type { return types.ListType{ElemType: l.Of.Type()} }

func (l List) Encode(value attr.Value) any {
	return encodeElements(l.Of, value.(types.List).Elements())
}

func (l List) Decode(value any) attr.Value {
	entries, isList := value.([]any)
	if !isList {
		return null(l)
	}

	var elements []attr.Value
	for _, entry := range entries {
		elements = append(elements, l.Of.Decode(entry))
	}
	return types.ListValueMust(l.Of.Type(), elements)
}

// A Set is a list whose order does not matter.
type Set struct{ Of Shape }

func (s Set) Type() attr.Type { return types.SetType{ElemType: s.Of.Type()} }

// Encode sorts without regard to case, so that the server's spelling of a set has the same order as the user's.
func (s Set) Encode(value attr.Value) any {
	entries := encodeElements(s.Of, value.(types.Set).Elements())

	slices.SortStableFunc(entries, func(one, other any) int {
		return strings.Compare(strings.ToLower(Compact(one)), strings.ToLower(Compact(other)))
	})
	return entries
}

// Decode removes duplicates and sorts, so that equal sets have the same encoding.
func (s Set) Decode(value any) attr.Value {
	entries, isList := value.([]any)
	if !isList {
		return null(s)
	}

	unique := map[string]attr.Value{}
	for _, entry := range entries {
		element := s.Of.Decode(entry)
		unique[Compact(Encode(s.Of, element))] = element
	}

	var elements []attr.Value
	for _, encoding := range slices.Sorted(maps.Keys(unique)) {
		elements = append(elements, unique[encoding])
	}
	return types.SetValueMust(s.Of.Type(), elements)
}

func encodeElements(shape Shape, elements []attr.Value) []any {
	entries := make([]any, len(elements))
	for index, element := range elements {
		entries[index] = Encode(shape, element)
	}
	return entries
}

// A Map is a mapping with arbitrary keys.
type Map struct{ Of Shape }

func (m Map) Type() attr.Type { return types.MapType{ElemType: m.Of.Type()} }

func (m Map) Encode(value attr.Value) any {
	members := map[string]any{}
	for key, element := range value.(types.Map).Elements() {
		members[key] = Encode(m.Of, element)
	}
	return members
}

// Decode leaves the members of another shape to the field's second attribute.
func (m Map) Decode(value any) attr.Value {
	members, _ := value.(map[string]any)

	elements := map[string]attr.Value{}
	for key, member := range members {
		if element := m.Of.Decode(member); !element.IsNull() {
			elements[key] = element
		}
	}

	if len(elements) == 0 {
		return null(m)
	}
	return types.MapValueMust(m.Of.Type(), elements)
}
