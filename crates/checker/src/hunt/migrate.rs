//! Reads version 2 of a hunt's state: `progress.jsonl`, with a header line and then one line for each block of runs.

use std::collections::BTreeMap;

use overtake_sim::world::Fault;
use serde_json::Value;

use super::progress::{Lengths, Progress, Tally};
use super::sampling::{Sampling, Shard, Strategy};
use crate::finding::former::translate;
use crate::finding::trace::Trace;
use crate::output::escape::shell;
use crate::scenario::Scenario;

pub(super) const FILE: &str = "progress.jsonl";

/// Sums up the blocks. A last line without a line feed is what a killed hunt leaves; its runs are done again.
pub(super) fn parse(text: &str) -> Result<Option<Progress>, String> {
    let lines = text.split_inclusive('\n').filter(|line| line.ends_with('\n'));
    let mut lines = lines.map(|line| serde_json::from_str::<Value>(line).unwrap_or_default());
    let Some(first) = lines.next() else { return Ok(None) };
    let mut progress = header(&first).ok_or("line 1 is not a header of version 2")?;
    for (block, number) in lines.zip(2..) {
        add_block(&mut progress, &block).ok_or_else(|| format!("line {number} is not the next block of runs"))?;
    }
    progress.migrated_runs = progress.tally.runs;
    // These bits are positions in a list of properties that the file does not record.
    progress.tally.reached = 0;
    Ok(Some(progress))
}

fn header(header: &Value) -> Option<Progress> {
    let scenario = header["scenario"].as_str().filter(|_| header["hunt"] == 2)?;
    let parameter = |name: &str| header["parameters"][name].as_str();
    let strategy = match header["search"].as_str()? {
        "random" => Strategy::Random,
        "pct" => Strategy::Pct(parameter("depth d")?.parse().ok()?),
        "timed" => Strategy::Timed,
        _ => return None,
    };
    let mut sampling = Sampling { strategy, ..Sampling::default() };
    if let Some(steps) = parameter("step limit") {
        sampling.max_steps = steps.parse().ok()?;
    }
    let bound = |fault: &Fault| Some(format!("--{} {}", fault.name(), header["faults"][fault.name()].as_u64()?));
    let mut command = vec![format!("overtake hunt {} --clients {}", shell(scenario), header["clients"].as_u64()?)];
    command.extend(Fault::ALL.iter().filter_map(bound));
    command.extend(sampling.flags());
    command.push(format!("--seed {}", header["seed"].as_u64()?));
    let shard = header["shard"].as_str().map_or(Ok(Shard::WHOLE), str::parse).ok()?;
    let behaviour = header["behaviour"].as_str()?;
    let progress = Progress::new(scenario, &command.join(" "), behaviour, header["from"].as_u64()?, shard);
    Some(Progress { behaviour_is_legacy: true, ..progress })
}

fn add_block(progress: &mut Progress, block: &Value) -> Option<()> {
    progress.to = block["to"].as_u64().filter(|to| block["from"] == progress.to && *to > progress.to)?;
    progress.add(&Tally::parse(block)?, Some(Lengths::parse(block)?));
    Some(())
}

/// The violated properties that have another name in today's scenario, with that name.
pub(super) fn renamed_properties(stored: &Progress, scenario: &Scenario) -> BTreeMap<String, String> {
    let names: Vec<&str> = scenario.all_properties().iter().map(|property| property.name).collect();
    let renamed = |old: &String| {
        let trace = Trace { scenario: stored.scenario.clone(), violates: old.clone(), ..Trace::default() };
        let new = translate(&trace, scenario.name(), &names).trace.violates;
        (new != *old).then(|| (old.clone(), new))
    };
    stored.tally.violated.keys().filter_map(renamed).collect()
}
