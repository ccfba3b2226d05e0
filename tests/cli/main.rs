//! The command as a person or a script runs it.

mod action;
mod browser;
mod command_line;
mod command_line_common;
mod command_line_hunt;
mod command_line_odds;
mod command_line_own;
mod command_line_threads;
mod documents;
mod flags;
mod frozen_api;
mod frozen_commands;
mod frozen_hunts;
mod frozen_run;
mod frozen_traces;
mod guard;
mod linearizable;
mod malformed_traces;
mod proving;
mod run;
mod stopping;
mod stored_files;
mod time;
mod timelines;
mod trace_files;
mod user_text;
