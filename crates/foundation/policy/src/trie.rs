//! Map from byte strings to values, with cheap copies and changes (a persistent radix tree). A change copies only the
//! path to the changed node and shares the rest; older copies keep their content.
//!
//! Among thousands of policies, a lookup spends its time waiting for memory. So it follows few pointers: short labels lie
//! in their nodes, and a map with one key is one node.

use smallvec::SmallVec;
use std::sync::Arc;

/// Maximum number of significant bytes of a key. Longer keys with the same beginning share a value. Limits the depth of
/// the tree.
pub(crate) const MAX_KEY: usize = 256;

/// Bytes that are mostly few enough to need no allocation.
type Label = SmallVec<[u8; 24]>;

/// Persistent map, see the module. Cloning takes constant time.
#[derive(Debug)]
pub(crate) struct Trie<V> {
    root: Option<Arc<Node<V>>>,
}

/// Every node has a value or at least two children.
#[derive(Debug)]
struct Node<V> {
    /// Part of the key between the parent and this node. Only that of the root can be empty.
    label: Label,
    value: Option<Arc<V>>,
    /// Sorted by the first byte of the labels; these bytes are distinct. The byte is repeated here so that a lookup reads
    /// only one child.
    children: Vec<(u8, Arc<Node<V>>)>,
}

impl<V> Clone for Trie<V> {
    fn clone(&self) -> Self {
        Self { root: self.root.clone() }
    }
}

impl<V> Clone for Node<V> {
    fn clone(&self) -> Self {
        Self { label: self.label.clone(), value: self.value.clone(), children: self.children.clone() }
    }
}

impl<V> Default for Trie<V> {
    fn default() -> Self {
        Self { root: None }
    }
}

impl<V> Node<V> {
    fn new(label: &[u8]) -> Self {
        Self { label: label.into(), value: None, children: Vec::new() }
    }

    fn find(&self, first: u8) -> Result<usize, usize> {
        self.children.binary_search_by_key(&first, |(first, _)| *first)
    }

    /// Returns the child with whose label `rest` may begin.
    fn child(&self, rest: &[u8]) -> Option<&Self> {
        self.children.get(self.find(*rest.first()?).ok()?).map(|(_, child)| child.as_ref())
    }
}

/// Returns the significant part of a key.
fn counted(key: &[u8]) -> &[u8] {
    key.get(..MAX_KEY).unwrap_or(key)
}

impl<V> Trie<V> {
    /// Whether the map is empty.
    pub fn is_empty(&self) -> bool {
        self.root.is_none()
    }

    /// Returns the nodes whose keys are a prefix of `text`, shortest first, each with the rest of `text`.
    fn path<'t>(&self, text: &'t [u8]) -> impl Iterator<Item = (&Node<V>, &'t [u8])> {
        let enter = |node: Option<_>, rest: &'t [u8]| {
            let node: &Node<V> = node?;
            Some((node, rest.strip_prefix(node.label.as_slice())?))
        };
        std::iter::successors(enter(self.root.as_deref(), text), move |(node, rest)| enter(node.child(rest), rest))
    }

    /// Returns the value of `key`.
    pub fn get(&self, key: &[u8]) -> Option<&V> {
        let (node, _) = self.path(counted(key)).find(|(_, rest)| rest.is_empty())?;
        node.value.as_deref()
    }

    /// Visits the values of all keys that are a prefix of `text`, shortest first.
    pub fn visit<'a>(&'a self, text: &[u8], visit: impl FnMut(&'a V)) {
        self.path(text).filter_map(|(node, _)| node.value.as_deref()).for_each(visit);
    }

    /// Returns all values in the order of their keys.
    pub fn values(&self) -> impl Iterator<Item = &V> {
        let mut open = Vec::from_iter(self.root.as_deref());
        std::iter::from_fn(move || {
            while let Some(node) = open.pop() {
                open.extend(node.children.iter().rev().map(|(_, child)| child.as_ref()));
                if let Some(value) = &node.value {
                    return Some(value.as_ref());
                }
            }
            None
        })
    }
}

impl<V: Clone + Default> Trie<V> {
    /// Returns the value of `key`, inserting a default if there is none.
    pub fn entry(&mut self, key: &[u8]) -> &mut V {
        let mut rest = counted(key);
        let mut node = Arc::make_mut(self.root.get_or_insert_with(|| Arc::new(Node::new(rest))));
        loop {
            let common = node.label.iter().zip(rest).take_while(|(a, b)| a == b).count();
            let (head, tail) = node.label.split_at(common);
            if let Some(next) = tail.first().copied() {
                // The key ends inside the label or diverges from it: insert a node in between.
                let (head, tail) = (Label::from(head), Label::from(tail));
                let below =
                    Node { label: tail, value: node.value.take(), children: std::mem::take(&mut node.children) };
                (node.label, node.children) = (head, vec![(next, Arc::new(below))]);
            }
            rest = rest.get(common..).unwrap_or_default();
            let Some(first) = rest.first() else { return Arc::make_mut(node.value.get_or_insert_default()) };
            let at = node.find(*first).unwrap_or_else(|at| {
                node.children.insert(at, (*first, Arc::new(Node::new(rest))));
                at
            });
            node = Arc::make_mut(&mut node.children[at].1); // found or inserted just now
        }
    }

    /// Changes the value of `key`, if it exists. The value is removed if `change` returns false.
    pub fn change(&mut self, key: &[u8], change: impl FnOnce(&mut V) -> bool) {
        if self.get(key).is_some() {
            let root = self.root.take();
            self.root = root.and_then(|mut root| Self::change_in(&mut root, counted(key), change).then_some(root));
        }
    }

    /// Changes the value of a key that exists in or below `node`. Returns whether the node is still needed.
    fn change_in(node: &mut Arc<Node<V>>, key: &[u8], change: impl FnOnce(&mut V) -> bool) -> bool {
        let node = Arc::make_mut(node);
        let rest = key.get(node.label.len()..).unwrap_or_default();
        match rest.first().map(|first| node.find(*first)) {
            None => drop(node.value.take_if(|value| !change(Arc::make_mut(value)))),
            Some(Ok(at)) => {
                if !Self::change_in(&mut node.children[at].1, rest, change) {
                    node.children.remove(at);
                }
            }
            Some(Err(_)) => {}
        }
        if let (None, [(_, only)]) = (&node.value, node.children.as_slice()) {
            let label = node.label.iter().chain(&only.label).copied().collect();
            *node = Node { label, ..Node::clone(only) };
        }
        node.value.is_some() || !node.children.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;

    fn shape<V>(node: &Node<V>) {
        assert!(node.value.is_some() || node.children.len() > 1);
        let firsts: Vec<u8> = node.children.iter().map(|(first, _)| *first).collect();
        assert!(node.children.iter().all(|(first, child)| child.label.first() == Some(first)));
        assert!(firsts.windows(2).all(|pair| pair[0] < pair[1]), "{firsts:?}");
        node.children.iter().for_each(|(_, child)| shape(child));
    }

    proptest! {
        /// Behaves like an ordinary map, and copies keep their content.
        #[test]
        fn it_is_a_map_whose_copies_keep_theirs(changes in prop::collection::vec(("[ab]{0,5}", 0..4_u8), 0..40)) {
            let (mut trie, mut map) = (Trie::<u8>::default(), BTreeMap::<String, u8>::new());
            let mut copies = Vec::new();
            for (key, value) in changes {
                copies.push((trie.clone(), map.clone()));
                if value == 0 {
                    trie.change(key.as_bytes(), |_| false);
                    map.remove(&key);
                } else {
                    *trie.entry(key.as_bytes()) = value;
                    map.insert(key, value);
                }
                trie.root.iter().for_each(|root| shape(root));
            }
            copies.push((trie, map));
            for (trie, map) in copies {
                prop_assert!(trie.values().eq(map.values()));
                prop_assert_eq!(trie.is_empty(), map.is_empty());
                for text in ["", "a", "ab", "abab", "bbbbbb"] {
                    prop_assert_eq!(trie.get(text.as_bytes()), map.get(text));
                    let mut begins = Vec::new();
                    trie.visit(text.as_bytes(), |value| begins.push(*value));
                    let expected = (0..=text.len()).filter_map(|end| map.get(&text[..end])).copied();
                    prop_assert!(expected.eq(begins));
                }
            }
        }
    }

    #[test]
    fn long_keys_share_what_they_begin_with() {
        let key = |end: &str| format!("{}{end}", "k".repeat(MAX_KEY)).into_bytes();
        let mut trie = Trie::<u8>::default();
        *trie.entry(&key("a")) += 1;
        *trie.entry(&key("b")) += 1;
        assert_eq!(trie.get(&key("c")), Some(&2));
        trie.change(&key("d"), |_| false);
        assert!(trie.is_empty());
    }
}
