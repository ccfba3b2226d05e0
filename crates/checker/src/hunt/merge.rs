//! Merges the parts of a hunt: first the shards of each range of runs, then the ranges.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::sampling::Shard;
use super::{Finding, Progress, Trouble, findings};

/// Merges hunts that covered shards or adjoining ranges of the same runs into the directory `to`. The resulting files
/// equal those of a single hunt over all the runs.
///
/// # Errors
/// If a directory holds no hunt, the hunts differ, runs between them are missing, `to` holds runs that would be lost,
/// or a file cannot be written.
pub fn merge(folders: &[PathBuf], to: &Path) -> Result<(Progress, BTreeMap<String, Finding>), Trouble> {
    let mut parts: Vec<Progress> = Vec::new();
    for folder in folders {
        let mismatch = |what: &str| Trouble::Mismatch(format!("{} holds {what}", folder.display()));
        let part = Progress::read(folder)?.ok_or_else(|| mismatch("no hunt"))?;
        if let Some(difference) = parts.iter().find_map(|other| part.difference(other)) {
            return Err(mismatch(&format!("a hunt {difference}")));
        }
        parts.push(part);
    }
    let all = join_ranges(parts).map_err(Trouble::Mismatch)?;
    if let Some(stored) = Progress::read(to)? {
        let is_covered = all.from <= stored.from && stored.to <= all.end() && stored.tally.runs <= all.tally.runs;
        let lost = (!is_covered).then_some("with runs that the merged hunts lack");
        if let Some(difference) = stored.difference(&all).or(lost) {
            return Err(stored.occupies(to, difference));
        }
    }
    let mut found: BTreeMap<String, Finding> = BTreeMap::new();
    for (property, finding) in folders.iter().flat_map(|folder| findings::read(folder, &all)) {
        if found.get(&property).is_none_or(|known| finding.run < known.run) {
            found.insert(property, finding);
        }
    }
    found.values_mut().try_for_each(|finding| finding.copy(to))?;
    all.write(to)?;
    Ok((all, found))
}

fn join_ranges(mut parts: Vec<Progress>) -> Result<Progress, String> {
    parts.sort_by_key(|part| (part.from, part.shard));
    let mut ranges = parts.chunk_by(|one, next| one.from == next.from && one.shard != Shard::WHOLE).map(join_shards);
    let mut all = ranges.next().ok_or("there is nothing to merge")??;
    for range in ranges {
        let range = range?;
        if range.from != all.to || range.from != all.end() {
            return Err(format!("runs {} to {} are missing or duplicated: ranges must adjoin", all.to, range.from));
        }
        absorb(&mut all, &range);
        (all.to, all.shard_ends) = (range.to, range.shard_ends);
    }
    Ok(all)
}

/// Joins the shards of one range, which are sorted. They need not have come equally far.
fn join_shards(shards: &[Progress]) -> Result<Progress, String> {
    let mut all = shards[0].clone();
    let of = all.shard.of;
    if !shards.iter().map(|part| part.shard).eq((1..=of).map(|index| Shard { index, of })) {
        let given: Vec<String> = shards.iter().map(|part| part.shard.to_string()).collect();
        return Err(format!("shards are missing or duplicated: expected {of}, found {}", given.join(", ")));
    }
    for shard in &shards[1..] {
        absorb(&mut all, shard);
        all.to = all.to.min(shard.to);
    }
    if shards.iter().any(|shard| shard.to > all.to) {
        all.shard_ends = shards.iter().map(|shard| shard.to).collect();
    }
    all.shard = Shard::WHOLE;
    Ok(all)
}

fn absorb(all: &mut Progress, part: &Progress) {
    all.add(&part.tally, part.lengths);
    all.rename(&part.renamed);
    all.migrated_runs = all.migrated_runs.saturating_add(part.migrated_runs);
    if !part.behaviour_is_legacy {
        all.behaviour.clone_from(&part.behaviour);
        all.behaviour_is_legacy = false;
    }
}
