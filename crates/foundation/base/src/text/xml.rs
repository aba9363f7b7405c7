//! XML from others, within limits, and without the parts that programs read differently.

use uppsala::{Document, NodeId, NodeKind, Parser};

/// Longest document, bytes.
const MAX_BYTES: usize = 64 << 10;
/// Deepest nesting of elements.
const MAX_DEPTH: u32 = 16;
/// Largest number of elements and texts.
const MAX_NODES: usize = 2048;
/// Largest number of namespaces that an element declares. Canonicalization looks at each for all elements below.
const MAX_NAMESPACES: usize = 8;
/// Longest declaration of a namespace, bytes.
const MAX_NAMESPACE_BYTES: usize = 256;

/// XML document.
pub struct Xml<'t> {
    document: Document<'t>,
    root: NodeId,
}

impl<'t> Xml<'t> {
    /// Parses a document. `None` if it is too large, has a DTD, or has comments or processing instructions inside its
    /// root: signatures do not cover comments, so anybody could split a signed name with one.
    pub fn parse(text: &'t str) -> Option<Self> {
        if text.len() > MAX_BYTES {
            return None;
        }
        let document = Parser::new().with_forbid_dtd(true).with_max_depth(MAX_DEPTH).parse(text).ok()?;
        let root = document.document_element()?;
        let is_plain = |node: NodeId| match document.node_kind(node) {
            Some(NodeKind::Element(element)) => {
                let declared = &element.namespace_declarations;
                declared.len() <= MAX_NAMESPACES
                    && declared.iter().all(|(prefix, uri)| prefix.len() + uri.len() <= MAX_NAMESPACE_BYTES)
            }
            other => matches!(other, Some(NodeKind::Text(_) | NodeKind::CData(_))),
        };
        let nodes = document.descendants(root);
        (nodes.len() <= MAX_NODES && nodes.into_iter().chain([root]).all(is_plain)).then_some(Self { document, root })
    }

    /// Returns the outermost element.
    pub fn root(&self) -> XmlElement<'_> {
        XmlElement { document: &self.document, node: self.root }
    }
}

/// Element of a document.
#[derive(Clone, Copy)]
pub struct XmlElement<'d> {
    /// The whole document.
    pub document: &'d Document<'d>,
    /// Place in it.
    pub node: NodeId,
}

impl<'d> XmlElement<'d> {
    /// Whether it has this name.
    pub fn is(self, namespace: &str, name: &str) -> bool {
        self.document.element(self.node).is_some_and(|element| element.matches_name_ns(namespace, name))
    }

    /// Returns an attribute that is in no namespace.
    pub fn attribute(self, name: &str) -> Option<&'d str> {
        self.document.get_attribute_exact(self.node, None, name)
    }

    /// Returns the elements directly inside.
    pub fn children(self) -> impl Iterator<Item = Self> {
        self.elements(self.document.children(self.node))
    }

    /// Returns all elements inside, in the order of the text.
    pub fn descendants(self) -> impl Iterator<Item = Self> {
        self.elements(self.document.descendants(self.node))
    }

    fn elements(self, nodes: Vec<NodeId>) -> impl Iterator<Item = Self> {
        nodes.into_iter().filter_map(move |node| self.document.element(node).map(|_| Self { node, ..self }))
    }

    /// Returns the children with this name.
    pub fn all(self, namespace: &'static str, name: &'static str) -> impl Iterator<Item = Self> {
        self.children().filter(move |child| child.is(namespace, name))
    }

    /// Returns the child with this name; `None` if there is none, or more than one.
    pub fn only(self, namespace: &'static str, name: &'static str) -> Option<Self> {
        let mut all = self.all(namespace, name);
        all.next().filter(|_| all.next().is_none())
    }

    /// Returns the whole text inside, also if it comes in several pieces.
    pub fn text(self) -> String {
        self.document.text_content_deep(self.node)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn documents_are_plain_and_bounded() {
        let xml = Xml::parse("<?xml version='1.0'?><!-- x --><a xmlns:x='x' x:b='1' b='2'>a&amp;<![CDATA[b]]>c</a>");
        let xml = xml.expect("parses");
        assert_eq!((xml.root().text().as_str(), xml.root().attribute("b")), ("a&bc", Some("2")));
        let namespaces: String = (0..=MAX_NAMESPACES).map(|n| format!(" xmlns:n{n}='x'")).collect();
        for text in [
            "",
            "<a/><a/>",
            "<a b='1' b='2'/>",
            "<!DOCTYPE a [<!ENTITY b 'c'>]><a>&b;</a>",
            "<!DOCTYPE a><a/>",
            "<a>b<!---->c</a>",
            "<a>b<?x?>c</a>",
            &format!("{}{}", "<a>".repeat(20), "</a>".repeat(20)),
            &"<a>".repeat(20_000),
            &format!("<a>{}</a>", "<b/>".repeat(MAX_NODES + 1)),
            &format!("<a>{}</a>", "b".repeat(MAX_BYTES)),
            &format!("<a{namespaces}/>"),
            &format!("<a xmlns:b='{}'/>", "c".repeat(MAX_NAMESPACE_BYTES)),
        ] {
            assert!(Xml::parse(text).is_none(), "{text:.60}");
        }
    }
}
