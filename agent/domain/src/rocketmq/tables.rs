//! The difference between two copies of a broker's table: of topics, consumer groups, users or offsets. Whoever copies
//! between them only decides which differences count.

use std::collections::BTreeMap;

/// An entry that one copy lacks, or has with another value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Difference<K, V> {
    pub key: K,
    pub source: Option<V>,
    pub target: Option<V>,
}

impl<K, V> Difference<K, V> {
    /// Returns the source's entry, if it has one.
    pub fn update(self) -> Option<(K, V)> {
        Some((self.key, self.source?))
    }

    /// Returns the source's entry, if the target has none.
    pub fn addition(self) -> Option<(K, V)> {
        if self.target.is_none() { self.update() } else { None }
    }
}

pub fn differences<K: Ord, V: PartialEq>(
    source: impl IntoIterator<Item = (K, V)>,
    target: impl IntoIterator<Item = (K, V)>,
) -> impl Iterator<Item = Difference<K, V>> {
    let mut all = BTreeMap::from_iter(source.into_iter().map(|(key, value)| (key, (Some(value), None))));
    for (key, value) in target {
        all.entry(key).or_default().1 = Some(value);
    }
    all.into_iter()
        .map(|(key, (source, target))| Difference { key, source, target })
        .filter(|it| it.source != it.target)
}

/// Returns the entries that a target lacks.
pub fn missing<K: Ord + Clone, V: PartialEq + Clone>(
    source: &BTreeMap<K, V>,
    target: &BTreeMap<K, V>,
) -> BTreeMap<K, V> {
    differences(source, target)
        .filter_map(Difference::addition)
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn new_changed_and_deleted_entries_differ_and_only_new_ones_are_missing() {
        let (source, target) =
            ([("changed", 2), ("new", 1), ("same", 1)], [("changed", 1), ("deleted", 1), ("same", 1)]);
        assert_eq!(Vec::from_iter(differences(source, target).map(|it| it.key)), ["changed", "deleted", "new"]);
        assert_eq!(Vec::from_iter(differences(source, target).filter_map(Difference::update)), source[..2]);
        assert_eq!(missing(&source.into(), &target.into()), [("new", 1)].into());
    }
}
