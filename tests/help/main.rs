//! Provokes each message, applies its help, and reaches a verdict. `manual` lists the messages that are left out.

mod builder_order;
mod clients;
#[cfg(all(feature = "host", target_os = "linux", target_env = "gnu"))]
mod final_data;
mod limits;
mod manual;
#[cfg(all(feature = "host", target_os = "linux", target_env = "gnu"))]
mod production;
mod scenarios;
mod support;
mod threads;
#[cfg(all(feature = "process", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod unsupported;
mod vacuity;

#[cfg(feature = "own-allocator")]
#[global_allocator]
static ALLOCATOR: overtake_sim::heap::Heap<std::alloc::System> = overtake_sim::heap::Heap(std::alloc::System);
