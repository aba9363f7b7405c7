// Package fields converts between the fields of an API file and Terraform's attributes.
package fields

import (
	"context"
	"maps"
	"regexp"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// A Shape is the type of a field in both worlds.
type Shape interface {
	// Type returns the type of the attribute.
	Type() attr.Type
	// Encode returns the JSON value for a known value that is not null.
	Encode(value attr.Value) any
	// Decode returns the value of the attribute, which is null if the JSON value has another shape.
	Decode(value any) attr.Value
}

// A Field is one attribute. A field of files with two possible types is two of these, with the same Name.
type Field struct {
	// Name is the name in files.
	Name        string
	Shape       Shape
	Description string
	IsRequired  bool
	// StaysIfOmitted means that a write without the field keeps the server's value.
	StaysIfOmitted bool
	// OtherName is the name of the attribute, if that is not Name in snake case.
	OtherName string
}

var capital = regexp.MustCompile(`[A-Z]`)

// SnakeCase converts a name of files to Terraform's convention.
func SnakeCase(name string) string {
	return strings.ToLower(capital.ReplaceAllString(name, "_$0"))
}

// Attribute returns the name in Terraform.
func (f Field) Attribute() string {
	if f.OtherName != "" {
		return f.OtherName
	}
	return SnakeCase(f.Name)
}

// An Object is a mapping with fixed fields.
type Object []Field

func (o Object) Type() attr.Type {
	return types.ObjectType{AttrTypes: o.attributeTypes()}
}

func (o Object) attributeTypes() map[string]attr.Type {
	all := map[string]attr.Type{}
	for _, field := range o {
		all[field.Attribute()] = field.Shape.Type()
	}
	return all
}

func (o Object) Encode(value attr.Value) any {
	return o.EncodeAttributes(value.(types.Object).Attributes())
}

// EncodeAttributes returns the fields for those of the attributes that belong to the object, and are not null.
func (o Object) EncodeAttributes(attributes map[string]attr.Value) map[string]any {
	encoded := map[string]any{}

	for _, field := range o {
		value := attributes[field.Attribute()]
		if !value.IsNull() {
			encoded[field.Name] = merged(encoded[field.Name], field.Shape.Encode(value))
		}
	}
	return encoded
}

// merged joins two parts of a mapping. Of any other values, it returns the second.
func merged(first, second any) any {
	members, isFirstMapping := first.(map[string]any)
	further, isSecondMapping := second.(map[string]any)
	if !isFirstMapping || !isSecondMapping {
		return second
	}

	maps.Copy(members, further)
	return members
}

func (o Object) Decode(value any) attr.Value {
	members, isMapping := value.(map[string]any)
	if !isMapping {
		return null(o)
	}

	return types.ObjectValueMust(o.attributeTypes(), o.DecodeAttributes(members))
}

// DecodeAttributes returns a value for each attribute of the object.
func (o Object) DecodeAttributes(members map[string]any) map[string]attr.Value {
	attributes := map[string]attr.Value{}
	for _, field := range o {
		attributes[field.Attribute()] = field.Shape.Decode(members[field.Name])
	}
	return attributes
}

// Abbreviated is an object that the server writes as a string if it has only its first field.
type Abbreviated struct{ Object }

func (a Abbreviated) Decode(value any) attr.Value {
	if text, isText := value.(string); isText {
		value = map[string]any{a.Object[0].Name: text}
	}
	return a.Object.Decode(value)
}

// Encode returns the JSON value of any known value.
func Encode(shape Shape, value attr.Value) any {
	if value.IsNull() {
		return nil
	}
	return shape.Encode(value)
}

func null(shape Shape) attr.Value {
	ctx := context.Background()

	// Every type has a null value.
	value, _ := shape.Type().ValueFromTerraform(ctx, tftypes.NewValue(shape.Type().TerraformType(ctx), nil))
	return value
}
