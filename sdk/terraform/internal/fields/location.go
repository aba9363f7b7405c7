package fields

import (
	"regexp"
	"strconv"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
)

// A Location is the place in the configuration that an error of the server is about.
type Location struct {
	// Path is empty for the whole resource.
	Path path.Path
	// Entry is the JSON of the affected element of a set, whose index means nothing to the user.
	Entry string
}

var fieldAndIndex = regexp.MustCompile(`^(\w*)(?:\[(\d+)\])?`)

// Locate finds the attribute for a field's path, such as routes[2].scopes, and the element of a list. For a longer path,
// OpenTofu would show only the first line of the resource.
func (o Object) Locate(fieldPath string, attributes map[string]attr.Value) Location {
	parts := fieldAndIndex.FindStringSubmatch(fieldPath)
	var found Location

	for _, field := range o {
		if field.Name != parts[1] {
			continue
		}

		found.Path = path.Root(field.Attribute())
		if value := attributes[field.Attribute()]; !value.IsNull() {
			return locateElement(field.Shape, found.Path, parts[2], value)
		}
	}
	return found
}

func locateElement(shape Shape, at path.Path, digits string, value attr.Value) Location {
	index, err := strconv.Atoi(digits)
	if err != nil {
		return Location{Path: at}
	}

	switch shape := shape.(type) {
	case List:
		return Location{Path: at.AtListIndex(index)}

	case Set:
		if entries := shape.Encode(value).([]any); index < len(entries) {
			return Location{Path: at, Entry: Compact(entries[index])}
		}
	}
	return Location{Path: at}
}
