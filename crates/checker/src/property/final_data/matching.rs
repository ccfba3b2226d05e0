//! Maximum matchings in bipartite graphs, which pair the records or elements of two sides.

use std::collections::BTreeMap;

/// The indices on each side that a maximum matching leaves over. Equal elements are paired first.
pub(super) fn unpaired<T: Ord>(left: &[T], right: &[T], fits: impl Fn(&T, &T) -> bool) -> (Vec<usize>, Vec<usize>) {
    let mut by_value = BTreeMap::<_, Vec<_>>::new();
    right.iter().enumerate().for_each(|(at, value)| by_value.entry(value).or_default().push(at));
    let mut open: Vec<_> = (0..left.len()).collect();
    open.retain(|at| by_value.get_mut(&left[*at]).and_then(Vec::pop).is_none());
    let mut partners: Vec<_> = by_value.into_values().flatten().map(|at| (at, None)).collect();
    partners.sort_unstable();
    let fits = |own: usize, other: usize| fits(&left[own], &right[other]);
    open.retain(|at| !augment(*at, &mut vec![false; partners.len()], &mut partners, &fits));
    (open, partners.into_iter().filter(|(_, partner)| partner.is_none()).map(|(at, _)| at).collect())
}

/// One step of Kuhn's algorithm: finds a partner for `own`, and new ones for those that it displaces.
fn augment(
    own: usize,
    seen: &mut [bool],
    partners: &mut [(usize, Option<usize>)],
    fits: &impl Fn(usize, usize) -> bool,
) -> bool {
    // Among interchangeable elements, displacing the others first would take cubic time.
    if let Some((_, partner)) = partners.iter_mut().find(|(other, rival)| rival.is_none() && fits(own, *other)) {
        *partner = Some(own);
        return true;
    }
    for at in 0..partners.len() {
        let (other, Some(rival)) = partners[at] else { continue };
        if seen[at] || !fits(own, other) {
            continue;
        }
        seen[at] = true;
        if augment(rival, seen, partners, fits) {
            partners[at].1 = Some(own);
            return true;
        }
    }
    false
}
