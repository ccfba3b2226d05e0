//! One run of a program from its start through a history.

use std::cell::RefCell;
use std::future::poll_fn;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context as TaskContext, Poll, ready};

use smallvec::SmallVec;

use super::history::History;
use super::panics::{panicked, quietly, without_task_ids};
use super::state::{NodeKey, Outcome, Unpolled};
use super::{Program, ProgramError, beside, stuck, wakers};
use crate::client::context::{Context, Orders};
use crate::client::current::{Running, unique_bytes};
use crate::client::observation::{IDLE_TIMER, Obs, OpView};
use crate::client::operations::{Code, Disguise, Inner, Kind, Task};
use crate::heap::{self, Change, Draws, Image, Known, Room, Surroundings, Value};
use crate::names::{PER_CLIENT, who};
use crate::stores::HashTable;

/// Polls after one observation before a program counts as one that never rests.
const MOST_POLLS: usize = 10_000;

/// How often a timer of a machine may run out without any effect before it counts as one that only keeps a connection alive.
const HEARTBEATS: usize = 3;

/// Unique ids for each life of a program where there may be several, so that no life draws those of another.
pub(crate) const IDS_PER_LIFE: usize = 5;

/// The tasks of a program by their places. Each lies at an address of its own, by which its memory is found.
pub(crate) type Tasks = Vec<Option<Box<Task>>>;

/// What a run ended in, with the names that the run itself used.
#[derive(Clone, PartialEq)]
pub(crate) struct RunEnd {
    pub key: NodeKey,
    /// Positions, among the operations of the key, of the requests made since the last observation.
    pub sent: SmallVec<[u8; 2]>,
    /// How many of the last waits of its own (timers, work, choices …) were made since the last observation.
    pub made: u8,
    /// What was logged since the last observation.
    pub logged: Vec<String>,
    /// The operations that were open when the last observation had come and no task was polled yet: where each is now.
    pub places: Vec<Option<u8>>,
}

impl RunEnd {
    /// The same with all names that the program may know by now, whether or not they are found in its memory.
    pub fn with_names(mut self, history: &History) -> Self {
        let seqs = history.seq.iter().map(|v| Value::Seq(*v as i32));
        let zxids = history.zxid.iter().map(|v| Value::Zxid(*v as u32));
        let owners = history.who.iter().map(|slot| Value::OwnerId(who((*slot).into(), 0)));
        let all = seqs.chain(zxids).chain(owners).enumerate().map(|(at, name)| (at as u64 | 5 << 32, name));
        self.key.memory.iter_mut().for_each(|memory| memory.names.extend(all.clone()));
        self
    }

    /// The same without what only the program knows.
    pub fn seen(&self) -> Self {
        Self { key: self.key.seen(), sent: self.sent.clone(), made: self.made, logged: Vec::new(), places: Vec::new() }
    }
}

/// How to run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RunSpec {
    pub program: u16,
    pub slot: usize,
    /// Index of the session that the program finds at its start.
    pub born: u8,
    /// Whether a program may be started again.
    pub restarts: bool,
    pub literal_owners: bool,
    pub count_requests: bool,
    /// Timers keep their durations.
    pub timed: bool,
    pub whole_histories: bool,
    /// The program has a machine of its own, whose memory nobody reads.
    pub on_machine: bool,
    pub literal_numbers: bool,
    pub disguise: Disguise,
    pub surroundings: Surroundings,
}

/// Runs the program from its start through the history.
pub(crate) fn run(
    room: &Room,
    program: &Program,
    spec: RunSpec,
    table: Option<&Arc<HashTable>>,
    history: &History,
) -> Result<RunEnd, ProgramError> {
    let captured = program.captured.now();
    let (end, first) = run_in(room, program, spec, table, history)?;
    let keeps_it = match program.captured.change_since(&captured) {
        None => false,
        Some(Change::Certain) => true,
        // The next run finds something else there, which shows in its memory if it is the program's.
        Some(Change::Possible) => {
            first.as_ref().unwrap_or(&end).key != run_in(room, program, spec, table, history)?.0.key
        }
    };
    if keeps_it {
        return Err(ProgramError::ChangesCaptured { program: program.name().into() });
    }
    match first.filter(|first| first.seen() != end.seen()) {
        None => Ok(end),
        Some(first) => Err(ProgramError::NotDeterministic {
            program: program.name().into(),
            observation: history.observations.last().map_or("its start".into(), ToString::to_string),
            first: first.key.to_string(),
            second: end.key.to_string(),
        }),
    }
}

/// Also the end of a first attempt, where the run had to be repeated: it may have found what only the first run of all finds.
fn run_in(
    room: &Room,
    program: &Program,
    spec: RunSpec,
    table: Option<&Arc<HashTable>>,
    history: &History,
) -> Result<(RunEnd, Option<RunEnd>), ProgramError> {
    if program.machine.is_some() {
        let ids = (!program.learnt.draws()).then_some(unique_bytes as fn() -> _);
        let seed = numbers(program, spec);
        let draws = Draws { id: ids, seed, keys: if program.learnt.draws() { seed } else { 0 } };
        let run = || {
            let rests = beside::take();
            stuck::noticed(&program.name, || {
                room.run_on_machine(spec.surroundings, draws, || {
                    beside::set(rests);
                    quietly(|| run_loudly(program, spec, table, history)).map(|(end, _)| end)
                })
            })
        };
        let mut end = run();
        if program.learnt.begins() {
            // By now there is what a process draws once, for all of its life.
            end = run();
        }
        if heap::drew_numbers().1 {
            program.learnt.note_drawn();
        }
        return Ok((end?, None));
    }
    let mut first = None;
    let mut once = || {
        quietly(|| {
            stuck::noticed(&program.name, || {
                let run = || {
                    // What is kept of a run outlives its memory.
                    run_loudly(program, spec, table, history).map_err(|error| heap::outside(|| error.clone()))
                };
                room.run(spec.surroundings, run, |end| first = first.take().or(end.ok().map(|(end, _)| end)))
            })
        })
    };
    let (end, keeps_files) = once()?;
    // Other threads may have opened and closed a file meanwhile, but hardly often.
    if keeps_files && (0..10).filter(|_| once().is_ok_and(|(_, keeps_files)| keeps_files)).count() >= 5 {
        let what = "it keeps a file open (a pipe, a socket), and what is in there is no part of its memory".into();
        return Err(ProgramError::Limit { program: program.name().into(), what });
    }
    Ok((end, first))
}

/// Which random numbers a program on a machine is given: others where a run is repeated elsewhere, unless it is known to make something of them.
fn numbers(program: &Program, spec: RunSpec) -> u64 {
    let stream = program.learnt.stream.load(Ordering::Relaxed);
    let elsewhere = match spec.surroundings {
        Surroundings::Other { way, .. } if !program.learnt.draws() => u64::from(way) + 1,
        _ => 0,
    };
    elsewhere << 48 | stream << 32 | u64::from(spec.program) << 8 | u64::from(spec.born)
}

/// Also whether files (pipes, sockets) are open that were not before: what is in them is no part of the program's memory.
fn run_loudly(
    program: &Program,
    spec: RunSpec,
    table: Option<&Arc<HashTable>>,
    history: &History,
) -> Result<(RunEnd, bool), ProgramError> {
    let inner = heap::simulator(|| {
        Rc::new(RefCell::new(Inner {
            slot: spec.slot,
            session: if program.starts_connected() { who(spec.slot, spec.born.into()) } else { 0 },
            ring: table.map_or(0, |table| table.ring_version()),
            table: table.cloned(),
            absent: program.absent,
            redis: program.redis,
            fails_over: program.fails_over,
            nodes: program.nodes,
            deployment: program.deployment,
            starts: program.learnt.starts(),
            learnt: program.machine.map(|_| program.learnt.clone()),
            numbers: numbers(program, spec),
            drawn: usize::from(spec.born - 1) * IDS_PER_LIFE,
            ids_end: match spec.restarts {
                true => (usize::from(spec.born) * IDS_PER_LIFE).min(PER_CLIENT.into()),
                false => PER_CLIENT.into(),
            },
            dead: !program.starts_connected(),
            disguise: spec.disguise,
            timed: spec.timed,
            ..Inner::default()
        }))
    });
    let first_file = program.machine.is_none().then(beside::next_file);
    let ctx = Context::new(inner.clone());
    let _running = program.machine.map(|_| Running::new(inner.clone()));
    let (mut tasks, mut outcome) = start(program, ctx)?;
    wakers::begin();
    wakers::wake(0);
    rest(program, &inner, &mut tasks, &mut outcome, None)?;
    let mut marks_before = inner.borrow().marks.clone();
    let mut open = Vec::new();
    for (at, obs) in history.observations.iter().enumerate() {
        if !inner.borrow().waits_for(obs) {
            return Err(ProgramError::NotDeterministic {
                program: program.name().into(),
                observation: obs.to_string(),
                first: "go on".into(),
                second: "not wait for it any more".into(),
            });
        }
        {
            let mut inner = inner.borrow_mut();
            inner.sent.clear();
            inner.logged.clear();
            inner.count_anew();
            inner.observe(obs);
            if at + 1 == history.observations.len() {
                open = heap::outside(|| inner.open_by_making());
            }
        }
        if matches!(obs, Obs::Unpolled(_)) {
            continue;
        }
        rest(program, &inner, &mut tasks, &mut outcome, Some(obs))?;
        let mut inner = inner.borrow_mut();
        if inner.marks != marks_before {
            inner.since = 0;
            marks_before = inner.marks.clone();
        }
    }
    let mut end = heap::outside(|| finish(&inner, spec, history, &tasks, outcome.clone()));
    if !end.key.ended && inner.borrow().has_returned && inner.borrow().writes() {
        program.learnt.writes_late.store(true, Ordering::Relaxed);
    }
    end.places = heap::outside(|| {
        let now = inner.borrow().open_by_making();
        open.iter().map(|made| now.iter().position(|other| other == made).map(small)).collect()
    });
    if program.machine.is_some() {
        let ended = |tasks: &Tasks, outcome| heap::outside(|| finish(&inner, spec, history, tasks, outcome));
        let mut after = end.seen().key;
        for _ in 0..HEARTBEATS {
            let Some(timer) = after.ops.iter().position(|op| matches!(op, OpView::Timer(_))) else { break };
            inner.borrow_mut().observe(&Obs::Fire(timer as u8));
            rest(program, &inner, &mut tasks, &mut outcome, None)?;
            let next = ended(&tasks, outcome.clone()).seen().key;
            if next != after {
                after = next;
                break;
            }
        }
        // Time may pass, and nothing comes of it.
        if after == end.seen().key {
            let timers = end.key.ops.iter_mut().filter(|op| matches!(op, OpView::Timer(_)));
            timers.for_each(|timer| *timer = OpView::Timer(IDLE_TIMER));
        }
    }
    let file_at_rest = first_file.map(|_| beside::next_file());
    beside::rests();
    // Futures that are dropped now must not change what was read above.
    end_tasks(&inner, tasks);
    // What was closed with the program was its own.
    let keeps_files = first_file != file_at_rest && first_file == Some(beside::next_file());
    Ok((end, keeps_files))
}

/// Drops the tasks, and what they spawn as they go: some start a clean-up then, which would hold on to the run for ever. Others panic when
/// they are dropped too early; but this is the end of a run, and not of the program.
pub(crate) fn end_tasks(inner: &Rc<RefCell<Inner>>, tasks: Tasks) {
    let mut open: Vec<Box<Task>> = tasks.into_iter().flatten().collect();
    while !open.is_empty() {
        open.into_iter().for_each(|task| _ = heap::call(|| drop(task)));
        open = std::mem::take(&mut inner.borrow_mut().spawned);
    }
}

/// The main task of a program, not yet polled; an outcome instead when the program panics before it has one.
pub(crate) fn start(program: &Program, ctx: Context) -> Result<(Tasks, Option<Outcome>), ProgramError> {
    let main = || {
        let mut main = program.start(ctx.clone());
        let code: Pin<Box<Code>> = match program.machine {
            Some(_) => Box::pin(async move { Some(main.await) }),
            None => {
                let mut orders = Orders::new(ctx.clone());
                Box::pin(poll_fn(move |cx| {
                    ready!(orders.poll(cx));
                    main.as_mut().poll(cx).map(Some)
                }))
            }
        };
        Box::new(Task { code, background: false })
    };
    match heap::call(main) {
        Ok(main) => Ok((vec![Some(main)], None)),
        Err(panic) => Ok((vec![None], Some(panicked(program, &*panic)?))),
    }
}

/// Polls what is woken until nothing is.
pub(crate) fn rest(
    program: &Program,
    inner: &Rc<RefCell<Inner>>,
    tasks: &mut Tasks,
    outcome: &mut Option<Outcome>,
    obs: Option<&Obs>,
) -> Result<(), ProgramError> {
    if program.machine.is_some() {
        // Its tasks are woken inside, by their own runtime.
        wakers::wake(0);
    }
    for _ in 0..MOST_POLLS {
        begin_spawned(program, inner, tasks)?;
        inner.borrow_mut().has_returned |= tasks.iter().flatten().all(|task| task.background);
        let Some(at) = wakers::next() else {
            return match wakers::was_woken_from_outside() {
                false => Ok(()),
                true => Err(ProgramError::WokenFromOutside { program: program.name().into() }),
            };
        };
        let Some(Some(task)) = tasks.get_mut(at) else { continue };
        inner.borrow_mut().in_background = task.background;
        let mut cx = TaskContext::from_waker(wakers::waker(at));
        let ended = match heap::call(|| task.code.as_mut().poll(&mut cx)) {
            Ok(Poll::Pending) => continue,
            Ok(Poll::Ready(None)) => None,
            Ok(Poll::Ready(Some(Ok(())))) => Some(Outcome::Finished),
            Ok(Poll::Ready(Some(Err(why)))) => Some(Outcome::Failed(without_task_ids(why))),
            Err(panic) => Some(panicked(program, &*panic)?),
        };
        tasks[at] = None;
        if let Some(ended) = ended {
            let first = outcome.take();
            *outcome = Some(match first {
                Some(bad @ (Outcome::Panicked(_) | Outcome::Failed(_))) => bad,
                _ => ended,
            });
        }
    }
    Err(ProgramError::NeverRests {
        program: program.name().into(),
        observation: obs.map_or("its start".into(), ToString::to_string),
    })
}

/// Gives each new task the first free place, so that places repeat when a program does.
fn begin_spawned(program: &Program, inner: &Rc<RefCell<Inner>>, tasks: &mut Tasks) -> Result<(), ProgramError> {
    let mut inner = inner.borrow_mut();
    if inner.spawned.is_empty() {
        return Ok(());
    }
    for task in std::mem::take(&mut inner.spawned) {
        let at = tasks.iter().position(Option::is_none).unwrap_or(tasks.len());
        if at == wakers::MOST_TASKS {
            let what = format!("more than {} tasks at once", wakers::MOST_TASKS);
            return Err(ProgramError::Limit { program: program.name().into(), what });
        }
        match tasks.get_mut(at) {
            Some(place) => *place = Some(task),
            None => tasks.push(Some(task)),
        }
        wakers::wake(at);
    }
    Ok(())
}

fn finish(
    inner: &Rc<RefCell<Inner>>,
    spec: RunSpec,
    history: &History,
    tasks: &Tasks,
    outcome: Option<Outcome>,
) -> RunEnd {
    let inner = inner.borrow();
    let open = inner.open();
    let ops = open.iter().map(|&i| inner.ops[i].view(spec.timed)).collect();
    let made = open.iter().filter(|&&i| {
        inner.ops[i].made >= inner.made_before
            && !inner.ops[i].answered
            && !matches!(inner.ops[i].kind, Kind::Request(_) | Kind::Watch(..) | Kind::Call(_))
    });
    let made = small(made.count());
    let position = |id: &usize| open.iter().position(|o| o == id).map(small);
    let ended = tasks.iter().all(Option::is_none);
    let memory = if spec.whole_histories || spec.on_machine || ended {
        None
    } else {
        memory(&inner, spec, history, tasks, &open)
    };
    let history = if memory.is_some() || ended { Vec::new() } else { history.observations.clone() };
    let idle = tasks.iter().flatten().all(|task| task.background) && inner.is_idle();
    RunEnd {
        sent: inner.sent.iter().filter_map(position).collect(),
        made,
        logged: inner.logged.clone(),
        places: Vec::new(),
        key: NodeKey {
            program: spec.program,
            slot: if spec.literal_owners { spec.slot as u16 } else { 0 },
            born: spec.born,
            memory,
            history,
            ops,
            marks: inner.marks.iter().map(|(k, v)| (*k, *v)).collect(),
            outcome,
            idle,
            ended,
            session: inner.session,
            dead: inner.dead && !ended,
            drawn: if ended { 0 } else { inner.drawn as u8 },
            ring: if ended { 0 } else { inner.ring },
            unpolled: Unpolled(!wakers::woken().is_empty()),
            since: if spec.count_requests { inner.since.min(15) } else { 0 },
        },
    }
}

/// What the tasks can reach, and which of the program's handles is which operation.
fn memory(inner: &Inner, spec: RunSpec, history: &History, tasks: &Tasks, open: &[usize]) -> Option<Box<Image>> {
    let mut known = Known::default();
    if !spec.literal_owners {
        let met = history.met.who.iter().map(|slot| (usize::from(*slot), history.who.contains(slot)));
        known.owners = met.filter(|(slot, _)| *slot != spec.slot).chain([(spec.slot, true)]).collect();
        known.owners.sort_unstable();
    }
    if !spec.literal_numbers {
        known.seq = history.met.seq.iter().map(|v| (*v as i32, history.seq.contains(v))).collect();
        known.zxid = history.met.zxid.iter().map(|v| (*v as u32, history.zxid.contains(v))).collect();
    }
    let tasks = tasks.iter().enumerate();
    let tasks = tasks.filter_map(|(at, task)| Some((at as u64, std::ptr::from_ref(&**task.as_ref()?) as usize)));
    let wakers =
        open.iter().filter_map(|&op| Some((op as u64 | 1 << 32, inner.ops[op].waker.as_ref()?.data() as usize)));
    let mut image = heap::image(tasks.chain(wakers), &known)?;
    for (at, &op) in open.iter().enumerate() {
        image.words.push((at as u64 | 2 << 32, op as u64));
    }
    image.words.push((4 << 32, inner.transactions));
    image.words.extend(wakers::woken().into_iter().enumerate().map(|(at, task)| (at as u64 | 6 << 32, task as u64)));
    for (at, op) in inner.ops.iter().enumerate() {
        if op.held && !op.is_open() {
            image.words.push((at as u64 | 3 << 32, 1));
        }
    }
    Some(Box::new(image))
}

fn small(number: usize) -> u8 {
    u8::try_from(number).unwrap_or_else(|_| panic!("a program has more than 255 operations open at once"))
}
