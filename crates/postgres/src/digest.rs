//! Shared values that are compared by a 128-bit hash of their contents.

use std::fmt;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Deref;
use std::sync::Arc;

pub fn digest(value: &impl Hash) -> u128 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    let low = hasher.finish();
    // SipHash has 256 bits of state, so a further round gives 64 independent ones.
    hasher.write_u8(1);
    u128::from(hasher.finish()) << 64 | u128::from(low)
}

/// An immutable value that is cheap to clone, hash and compare.
pub struct Shared<T>(Arc<(u128, T)>);

impl<T: Hash> From<T> for Shared<T> {
    fn from(value: T) -> Self {
        Self(Arc::new((digest(&value), value)))
    }
}

impl<T: Hash + Default> Default for Shared<T> {
    fn default() -> Self {
        T::default().into()
    }
}

impl<T> Shared<T> {
    pub fn digest(&self) -> u128 {
        self.0.0
    }
}

impl<T> Clone for Shared<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0.1
    }
}

impl<T> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        self.0.0 == other.0.0
    }
}

impl<T> Eq for Shared<T> {}

impl<T> Hash for Shared<T> {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.0.0.hash(hasher);
    }
}

impl<T> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{:08x}", self.0.0 as u32)
    }
}

pub type Bytes = Shared<Vec<u8>>;

/// A list that shares its beginning with the shorter lists from which it has grown.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Chain<T>(Option<Shared<(Chain<T>, T)>>);

impl<T> Default for Chain<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T: Hash> Chain<T> {
    pub fn push(&mut self, item: T) {
        self.0 = Some((std::mem::take(self), item).into());
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    pub fn starts_with(&self, prefix: &Self) -> bool {
        let mut prefixes = std::iter::successors(Some(self), |chain| chain.0.as_deref().map(|(earlier, _)| earlier));
        prefixes.any(|own| own.0 == prefix.0)
    }

    /// The items, oldest first.
    pub fn items(&self) -> Vec<&T> {
        let links = std::iter::successors(self.0.as_deref(), |(earlier, _)| earlier.0.as_deref());
        let mut items: Vec<_> = links.map(|(_, item)| item).collect();
        items.reverse();
        items
    }
}

/// A long setup would overflow the stack in a recursive drop.
impl<T> Drop for Chain<T> {
    fn drop(&mut self) {
        while let Some((_, (mut earlier, _))) = self.0.take().and_then(|link| Arc::into_inner(link.0)) {
            self.0 = earlier.0.take();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_chain_is_dropped_without_its_shared_beginning() {
        let mut chain = Chain::default();
        (0..3).for_each(|item| chain.push(item));
        let short = chain.clone();
        (3..100_000).for_each(|item| chain.push(item));
        assert_ne!(chain, short);
        drop(chain);
        assert_eq!(short.items(), [&0, &1, &2]);
    }
}
