//! The shared clock: its features one by one, and random timed programs against a search of every tick.

mod every_tick;
mod features;
mod margins;
mod oracle;
mod overtaking;
mod partial_order;
mod program;
mod wire;
