package fields

import (
	datasource "github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	resource "github.com/hashicorp/terraform-plugin-framework/resource/schema"
)

// ResourceAttributes returns the schema of the object in a resource.
func (o Object) ResourceAttributes() map[string]resource.Attribute {
	attributes := map[string]resource.Attribute{}
	for _, field := range o {
		attributes[field.Attribute()] = field.resourceAttribute()
	}
	return attributes
}

func (f Field) resourceAttribute() resource.Attribute {
	text, required, optional := f.Description, f.IsRequired, !f.IsRequired

	switch shape := f.Shape.(type) {
	case boolean:
		return resource.BoolAttribute{MarkdownDescription: text, Required: required, Optional: optional}
	case integer:
		return resource.Int64Attribute{MarkdownDescription: text, Required: required, Optional: optional}
	case Object:
		return resource.SingleNestedAttribute{
			Attributes: shape.ResourceAttributes(), MarkdownDescription: text, Required: required, Optional: optional,
		}

	case List:
		if nested, isNested := nestedObject(shape.Of); isNested {
			return resource.ListNestedAttribute{NestedObject: nested, MarkdownDescription: text, Required: required, Optional: optional}
		}
		return resource.ListAttribute{ElementType: shape.Of.Type(), MarkdownDescription: text, Required: required, Optional: optional}

	case Set:
		if nested, isNested := nestedObject(shape.Of); isNested {
			return resource.SetNestedAttribute{NestedObject: nested, MarkdownDescription: text, Required: required, Optional: optional}
		}
		return resource.SetAttribute{ElementType: shape.Of.Type(), MarkdownDescription: text, Required: required, Optional: optional}

	case Map:
		if nested, isNested := nestedObject(shape.Of); isNested {
			return resource.MapNestedAttribute{NestedObject: nested, MarkdownDescription: text, Required: required, Optional: optional}
		}
		return resource.MapAttribute{ElementType: shape.Of.Type(), MarkdownDescription: text, Required: required, Optional: optional}

	default:
		return resource.StringAttribute{MarkdownDescription: text, Required: required, Optional: optional}
	}
}

func nestedObject(shape Shape) (resource.NestedAttributeObject, bool) {
	if abbreviated, isAbbreviated := shape.(Abbreviated); isAbbreviated {
		shape = abbreviated.Object
	}

	object, isObject := shape.(Object)
	return resource.NestedAttributeObject{Attributes: object.ResourceAttributes()}, isObject
}

// DataSourceAttributes returns the schema of the object in a data source.
func (o Object) DataSourceAttributes() map[string]datasource.Attribute {
	attributes := map[string]datasource.Attribute{}
	for _, field := range o {
		attributes[field.Attribute()] = field.dataSourceAttribute()
	}
	return attributes
}

func (f Field) dataSourceAttribute() datasource.Attribute {
	text := f.Description

	switch shape := f.Shape.(type) {
	case boolean:
		return datasource.BoolAttribute{MarkdownDescription: text, Computed: true}
	case integer:
		return datasource.Int64Attribute{MarkdownDescription: text, Computed: true}
	case Object:
		return datasource.ObjectAttribute{AttributeTypes: shape.attributeTypes(), MarkdownDescription: text, Computed: true}
	case List:
		return datasource.ListAttribute{ElementType: shape.Of.Type(), MarkdownDescription: text, Computed: true}
	case Set:
		return datasource.SetAttribute{ElementType: shape.Of.Type(), MarkdownDescription: text, Computed: true}
	case Map:
		return datasource.MapAttribute{ElementType: shape.Of.Type(), MarkdownDescription: text, Computed: true}
	default:
		return datasource.StringAttribute{MarkdownDescription: text, Computed: true}
	}
}
