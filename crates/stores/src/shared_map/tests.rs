use std::collections::BTreeMap;
use std::hash::BuildHasher;

use overtake_base::time::Rng;
use rustc_hash::FxBuildHasher;

use super::{SharedMap, Stored};

impl Stored<i64> for i64 {
    const HAS_KEY: bool = true;

    fn is_active(&self) -> bool {
        self % 7 == 0
    }

    fn numbers(&self, numbers: &mut Vec<i64>) {
        numbers.push(*self);
    }
}

type Pair = (SharedMap<i64, i64>, BTreeMap<i64, i64>);

/// Makes the same random change to both maps. No value is written twice.
fn change((map, model): &mut Pair, rng: &mut Rng, keys: u64, value: i64) {
    let key = (rng.next_u64() % keys) as i64;
    match rng.next_u64() % 4 {
        0 => assert_eq!(map.remove(&key).map(|old| old.value), model.remove(&key)),
        1 => map.get_mut(&key).into_iter().chain(model.get_mut(&key)).for_each(|old| *old = value),
        _ => assert_eq!(map.insert(key, value).map(|old| old.value), model.insert(key, value)),
    }
}

#[test]
fn versions_behave_like_copies_of_a_standard_map() {
    for keys in [8, 2_000] {
        let (mut rng, mut pair) = (Rng::new(keys), Pair::default());
        for round in 0..40 {
            let before = pair.clone();
            (0..round * 5).for_each(|at| change(&mut pair, &mut rng, keys, 1_000 * round + at));
            for (map, model) in [&before, &pair] {
                assert!(map.iter().eq(model) && map.len() == model.len());
                assert!(map.iter_from(&5).eq(model.range(5..)));
                assert!(map.active().into_iter().eq(model.iter().filter(|(_, value)| value.is_active())));
                let rebuilt: SharedMap<_, _> = model.clone().into_iter().rev().collect();
                assert_eq!((map, FxBuildHasher.hash_one(map)), (&rebuilt, FxBuildHasher.hash_one(&rebuilt)));
                assert_eq!(FxBuildHasher.hash_one(map) == FxBuildHasher.hash_one(model), !map.is_large());
            }
            assert_eq!(before.0 == pair.0, before.1 == pair.1);
            assert_eq!(before.0.summary().data_print == pair.0.summary().data_print, before.1 == pair.1);
            let sides = before.0.differences(&pair.0).into_iter().zip([(&before.1, &pair.1), (&pair.1, &before.1)]);
            for (found, (own, other)) in sides {
                assert!(found.iter().eq(own.iter().filter(|(key, value)| other.get(key) != Some(value))));
            }
        }
        assert_eq!(pair.0.is_large(), keys > 8);
    }
}
