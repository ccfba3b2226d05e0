//! A run as a self-contained HTML page, with the timeline, the steps, their effects and their alternatives.

use std::fmt::Write;

use overtake_sim::world::{Action, Engine, Fault, Reductions, World};

use super::{Digest, Origins, REPEATS, Timeline, changes, moment::moments, opening, sentence, standing};
use crate::finding::replay::{Taken, enabled};
use crate::finding::trace::Trace;
use crate::output::escape::{markup as escaped, shell};
use crate::property::Property;

/// The timeline is fixed at the top. The list of steps and the details scroll independently below it.
const STYLE: &str = "
:root{color-scheme:light dark;--line:#d1d9e0;--faint:#59636e;--now:#ddf4ff;--bad:#cf222e}
@media(prefers-color-scheme:dark){:root{--line:#3d444d;--faint:#9198a1;--now:#0c2d6b;--bad:#ff7b72}}
body{font:15px/1.45 system-ui,Segoe UI,Helvetica,Arial,sans-serif;margin:0;height:100vh;display:flex;flex-direction:column}
header{border-bottom:1px solid var(--line);padding:8px 16px;overflow:auto;max-height:60vh;flex:none}svg{max-width:none;display:block}
main{display:grid;grid-template-columns:minmax(18em,3fr) 2fr;flex:1;min-height:0}
main>*{overflow:auto;padding:8px 16px;margin:0}
main>ol{padding-left:3em}li{padding:3px 6px}li[data-at]{border-radius:4px;cursor:pointer}li.now{background:var(--now)}
section{display:none;}section.now{display:grid}section>*{margin:.2em 0}section>details{order:1}
h2{font-size:1em;margin:.8em 0 .2em}ul{margin:.2em 0;padding-left:1.4em}.faint{color:var(--faint)}.bad{color:var(--bad)}code,pre{font-size:.92em}pre{white-space:pre-wrap}
nav{border-bottom:1px solid var(--line);padding:6px 32px}nav code{user-select:all}
nav>span{margin-right:2em}li.property{list-style:none;margin-left:-1.4em}
";

/// The arrow keys select a step and move the cursor in the timeline.
const SCRIPT: &str = "
const all=q=>[...document.querySelectorAll(q)],steps=all('li[data-at]'),parts=all('section'),marks=all('svg text[text-anchor]');
const line=document.createElementNS('http://www.w3.org/2000/svg','line');
document.querySelector('svg>rect').after(line);line.id='cursor';
line.style='stroke:var(--now);stroke-width:24';
const end=document.querySelector(`svg line[stroke-dasharray='2 3']`);let now=steps.length-1;
function show(at){const open=parts[now].querySelector('details').open;now=Math.max(0,Math.min(steps.length-1,at));parts[now].querySelector('details').open=open;
for(const l of [steps,parts])l.forEach((s,i)=>s.classList.toggle('now',i===now));
const mark=marks.find(m=>(+m.textContent||0)>=now),x=mark.getAttribute('x'),of=k=>end.getAttribute(k);
for(const [k,v] of Object.entries({x1:x,x2:x,y1:of('y1'),y2:of('y2')}))line.setAttribute(k,v);
steps[now].scrollIntoView({block:'nearest'});const top=document.querySelector('header'),left=x-top.scrollLeft;if(left<0||left>top.clientWidth-40)top.scrollLeft=x-top.clientWidth/2}
steps.forEach((s,i)=>s.onclick=()=>show(i));
onkeydown=e=>{const by={ArrowDown:1,ArrowRight:1,ArrowUp:-1,ArrowLeft:-1}[e.key];if(by){e.preventDefault();show(now+by)}};show(now);
";

/// The page of a trace whose steps were taken in the world.
pub fn page(world: &World, taken: &[Taken], trace: &Trace) -> String {
    page_with_command(world, taken, trace, &format!("overtake replay {}", shell(&trace.file_name(""))))
}

/// Like [`page`], with the command that reproduces the run.
pub fn page_with_command(world: &World, taken: &[Taken], trace: &Trace, command: &str) -> String {
    page_with_cause(world, taken, trace, command, None)
}

/// Like [`page_with_command`]. With the violated property, the page of a run of commands names the tested cause.
#[doc(hidden)]
pub fn page_with_cause(
    world: &World,
    taken: &[Taken],
    trace: &Trace,
    command: &str,
    property: Option<&Property>,
) -> String {
    write(world, taken, trace, property, Some(command), None)
}

/// The explorer's page, with links to alternative runs. Each note has a flag that marks it as a failure. A run's URL
/// lists the index of each step among the enabled ones.
pub(crate) fn linked_page(world: &World, taken: &[Taken], trace: &Trace, notes: &[(bool, String)]) -> String {
    write(world, taken, trace, None, None, Some(notes))
}

fn write(
    world: &World,
    taken: &[Taken],
    trace: &Trace,
    property: Option<&Property>,
    command: Option<&str>,
    notes: Option<&[(bool, String)]>,
) -> String {
    let mut timeline = Timeline::new(world, taken, trace.cycle.len(), &trace.because);
    timeline.title = match trace.violates.is_empty() {
        true => trace.scenario.clone(),
        false => format!("{} violates “{}”", trace.scenario, trace.violates),
    };
    timeline.repair = Some(trace.fixed_by.clone()).filter(|repair| !repair.is_empty());
    let mut engine = Engine::new(world, Reductions::NONE);
    // Lists the enabled steps other than `but`, and appends the index of `but` to the URL in `run`.
    let mut possible = |state: &[u32], but: Option<&str>, run: &mut String| {
        let mut here = None;
        let mut items = String::new();
        for (number, step) in enabled(&mut engine, state).steps.into_iter().enumerate() {
            let text = step_text(&step);
            if but == Some(&step.text) {
                here = Some(number);
            } else if notes.is_some() {
                let _ = write!(items, "<li><a href=\"{run}/{number}\">{text}</a></li>");
            } else {
                let _ = write!(items, "<li>{text}</li>");
            }
        }
        if let Some(here) = here {
            let _ = write!(run, "/{here}");
        }
        items
    };
    // The explorer shows a page for every click, so it does without the extra replay.
    let origins = if notes.is_none() { Origins::of(world, taken) } else { Origins::default() };
    let start = escaped(&opening(world));
    let mut list = "<li data-at=\"0\">Start</li>".to_owned();
    let mut parts = vec![format!("<p><b>Start.</b> {start}</p>{}", state(world, &[]))];
    let mut run = String::new();
    let mut before = world.initial();
    for moment in moments(world, taken) {
        let said = escaped(&sentence::sentence(&sentence::step(&moment)));
        let repeats = if moment.repeats(taken, trace.cycle.len()) { REPEATS } else { "" };
        let origin = |it| format!(" <code class=\"faint\">{}</code>", escaped(&ToString::to_string(it)));
        let sent_by: String = origins.at(moment.number).iter().map(origin).collect();
        let _ = write!(list, "<li data-at=\"{}\">{repeats} {said}{sent_by}</li>", moment.number);
        let changed = changes::changes(&moment);
        let changed = changed.iter().map(|change| sentence::sentence(change)).chain(moment.logged());
        let changed = changed.map(|change| format!("<li>{}</li>", escaped(&change)));
        let others = possible(before, Some(&moment.taken.text), &mut run);
        parts.push(format!(
            "<p><b>Step {}.</b> {said}<br><code class=\"faint\">{}</code></p>{}{}{}",
            moment.number,
            step_text(moment.taken),
            block("What it changed", &changed.collect::<String>()),
            block("What else could have happened", &others),
            state(world, &taken[..moment.number])
        ));
        before = &moment.taken.state;
    }
    if let (Some(notes), Some(last)) = (notes, parts.last_mut()) {
        let next = possible(before, None, &mut run);
        let notes = notes.iter().map(|(bad, note)| {
            let class = if *bad { "property bad" } else { "property" };
            format!("<li class=\"{class}\">{}</li>", escaped(note))
        });
        *last += &block("What can happen next", &next);
        *last += &block("Properties so far", &notes.collect::<String>());
    }
    let parts: String = parts.into_iter().map(|part| format!("<section>{part}</section>")).collect();
    format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title><link rel=\"icon\" href=\"data:,\"><style>{STYLE}</style>\
         <header>{svg}</header><nav><span><b>Bounds</b> {bounds}</span>{command}</nav>\
         <main><ol start=\"0\">{list}</ol><div>{digest}{advice}{parts}\
         <p class=\"faint\">Arrow keys go from step to step.</p></div></main>\
         <script>{SCRIPT}</script></html>\n",
        title = escaped(&trace.title),
        digest = if notes.is_none() { digest(world, taken, trace, property, &origins) } else { String::new() },
        advice = super::advice(&trace.because).map(|it| format!("<p>{}</p>", escaped(&it))).unwrap_or_default(),
        bounds = escaped(&bounds(trace)),
        command =
            command.map(|command| format!("<b>Reproduce</b> <code>{}</code>", escaped(command))).unwrap_or_default(),
        svg = timeline.svg()
    )
}

/// The cause and the main steps of a violation by commands.
fn digest(world: &World, taken: &[Taken], trace: &Trace, property: Option<&Property>, origins: &Origins) -> String {
    const COLUMNS: usize = 80;
    if trace.violates.is_empty() || !super::has_only_commands(world) {
        return String::new();
    }
    let digest = Digest::new(world, taken, trace.cycle.len(), &trace.because, property, origins);
    let [headline, cause, table] = [&digest.headline, &digest.cause, &digest.table(COLUMNS)].map(|it| escaped(it));
    format!(
        "<aside><h2>In short</h2><pre class=\"bad\">{headline}</pre><p>{cause}</p>\
         <pre style=\"white-space:pre\">{table}</pre></aside>"
    )
}

/// A page with a heading and preformatted text.
pub fn text_page(title: &str, text: &str) -> String {
    let (title, text) = (escaped(title), escaped(text));
    format!(
        "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title><h1>{title}</h1><pre>{text}</pre></html>\n"
    )
}

/// The clients and faults that the trace allows.
fn bounds(trace: &Trace) -> String {
    let clients = format!("{} client{}", trace.clients, if trace.clients == 1 { "" } else { "s" });
    let faults = trace.faults.iter().map(|(kind, count)| {
        let single = Fault::ALL.into_iter().find(|fault| *count == 1 && fault.name() == kind);
        format!("{count} {}", single.map_or(kind.as_str(), |fault| fault.singular()))
    });
    std::iter::once(clients).chain(faults).collect::<Vec<_>>().join(", ")
}

/// A step as HTML. The page says "storage" where traces say "resource".
fn step_text(step: &Taken) -> String {
    match step.detail.action {
        Action::Write { .. } | Action::Receipt { .. } => escaped(&step.text.replacen(" resource:", " storage:", 1)),
        _ => escaped(&super::wording::without_info(&step.text)),
    }
}

fn block(head: &str, items: &str) -> String {
    if items.is_empty() { String::new() } else { format!("<div><h2>{head}</h2><ul>{items}</ul></div>") }
}

fn state(world: &World, taken: &[Taken]) -> String {
    format!("<details><summary>The state</summary><pre>{}</pre></details>", escaped(&standing(world, taken).join("\n")))
}
