//! Kills all of a client's processes when the checker closes their lifeline, or dies.

use crate::abi;
use crate::raw::sys::{self, Fcntl};
use crate::reserved::{self, LIFELINE};

/// Asks the kernel to send `SIGKILL` to the process group when the pipe has no writer.
pub fn arm(lifeline: usize) {
    const O_ASYNC: usize = 0o2_0000;
    reserved::place(lifeline, LIFELINE);
    sys::fcntl(LIFELINE, Fcntl::SetOwner, -sys::getpgid() as usize);
    sys::fcntl(LIFELINE, Fcntl::SetSignal, abi::SIGKILL);
    sys::fcntl(LIFELINE, Fcntl::SetFlags, O_ASYNC);
}
