//! The names of the system calls, and what happens to one that the library does not emulate.

use crate::abi::error::{EAGAIN, ENOMSG, ENOSYS, EPERM};
use crate::raw::context::Call;
use crate::raw::{Global, UserPtr, sys};
use crate::wire::Obstacle;
use crate::{clock, control, paths, processes, snapshot, threads};

/// The calls from number 0 on. A name may have a prefix:
///
/// - `?` could block or bypass the emulation, and fails as on a kernel without it, so that libraries fall back;
/// - `-` changes the machine or another process, and fails as it does without privileges;
/// - `@` takes a process id first, which is translated;
/// - `&` is System V IPC, which works on private objects;
/// - `!` is refused, because clients would share state through it.
const LOW: &str = "\
    read write open close stat fstat lstat poll lseek mmap mprotect munmap brk rt_sigaction rt_sigprocmask \
    rt_sigreturn ioctl pread64 pwrite64 readv writev access pipe select sched_yield mremap msync mincore madvise \
    &shmget &shmat &shmctl dup dup2 pause nanosleep getitimer alarm setitimer getpid sendfile socket connect accept \
    sendto recvfrom sendmsg recvmsg shutdown bind listen getsockname getpeername socketpair setsockopt getsockopt \
    clone fork vfork execve exit wait4 kill uname &semget &semop &semctl &shmdt &msgget &msgsnd &msgrcv &msgctl fcntl \
    flock fsync fdatasync truncate ftruncate getdents getcwd chdir fchdir rename mkdir rmdir creat link unlink symlink \
    readlink chmod fchmod chown fchown lchown umask gettimeofday getrlimit getrusage sysinfo times -ptrace getuid \
    -syslog getgid setuid setgid geteuid getegid setpgid getppid getpgrp setsid setreuid setregid getgroups setgroups \
    setresuid getresuid setresgid getresgid getpgid setfsuid setfsgid getsid capget capset rt_sigpending \
    rt_sigtimedwait rt_sigqueueinfo rt_sigsuspend sigaltstack utime mknod ?uselib personality ustat statfs fstatfs \
    sysfs getpriority setpriority sched_setparam sched_getparam sched_setscheduler sched_getscheduler \
    sched_get_priority_max sched_get_priority_min @sched_rr_get_interval mlock munlock mlockall munlockall -vhangup \
    modify_ldt -pivot_root ?_sysctl prctl arch_prctl -adjtimex setrlimit -chroot sync -acct -settimeofday -mount \
    -umount2 -swapon -swapoff -reboot -sethostname -setdomainname -iopl -ioperm ?create_module -init_module \
    -delete_module ?get_kernel_syms ?query_module -quotactl ?nfsservctl ?getpmsg ?putpmsg ?afs_syscall ?tuxcall \
    ?security gettid readahead setxattr lsetxattr fsetxattr getxattr lgetxattr fgetxattr listxattr llistxattr \
    flistxattr removexattr lremovexattr fremovexattr tkill time futex sched_setaffinity sched_getaffinity \
    ?set_thread_area ?io_setup ?io_destroy ?io_getevents ?io_submit ?io_cancel get_thread_area ?lookup_dcookie \
    epoll_create ?epoll_ctl_old ?epoll_wait_old remap_file_pages getdents64 set_tid_address restart_syscall \
    &semtimedop fadvise64 timer_create timer_settime timer_gettime timer_getoverrun timer_delete -clock_settime \
    clock_gettime clock_getres clock_nanosleep exit_group epoll_wait epoll_ctl tgkill utimes ?vserver mbind \
    set_mempolicy get_mempolicy !mq_open !mq_unlink ?mq_timedsend ?mq_timedreceive ?mq_notify ?mq_getsetattr \
    -kexec_load waitid ?add_key ?request_key ?keyctl ioprio_set ioprio_get inotify_init inotify_add_watch \
    inotify_rm_watch @migrate_pages openat mkdirat mknodat fchownat futimesat newfstatat unlinkat renameat linkat \
    symlinkat readlinkat fchmodat faccessat pselect6 ppoll -unshare set_robust_list @get_robust_list ?splice ?tee \
    sync_file_range ?vmsplice @move_pages utimensat epoll_pwait signalfd timerfd_create eventfd fallocate \
    timerfd_settime timerfd_gettime accept4 signalfd4 eventfd2 epoll_create1 dup3 pipe2 inotify_init1 preadv pwritev \
    rt_tgsigqueueinfo ?perf_event_open ?recvmmsg -fanotify_init -fanotify_mark @prlimit64 name_to_handle_at \
    -open_by_handle_at -clock_adjtime syncfs ?sendmmsg -setns getcpu @process_vm_readv -process_vm_writev kcmp \
    -finit_module @sched_setattr @sched_getattr renameat2 ?seccomp getrandom memfd_create -kexec_file_load ?bpf \
    ?execveat ?userfaultfd membarrier mlock2 copy_file_range ?preadv2 ?pwritev2 pkey_mprotect pkey_alloc pkey_free \
    statx ?io_pgetevents rseq";

/// The calls from [`FIRST_HIGH`] on.
const HIGH: &str = "\
    ?pidfd_send_signal ?io_uring_setup ?io_uring_enter ?io_uring_register -open_tree -move_mount -fsopen -fsconfig \
    -fsmount -fspick @pidfd_open ?clone3 close_range ?openat2 -pidfd_getfd faccessat2 -process_madvise epoll_pwait2 \
    -mount_setattr -quotactl_fd ?landlock_create_ruleset ?landlock_add_rule ?landlock_restrict_self memfd_secret \
    -process_mrelease ?futex_waitv set_mempolicy_home_node cachestat fchmodat2 ?map_shadow_stack ?futex_wake \
    ?futex_wait ?futex_requeue statmount listmount lsm_get_self_attr ?lsm_set_self_attr lsm_list_modules mseal";

const FIRST_HIGH: usize = 424;

/// The private System V objects that the process has created: the first letters of their calls, and their ids.
static PRIVATE: Global<Vec<(&str, i32)>> = Global::new(Vec::new());

static NAMES: Global<[Vec<&str>; 2]> = Global::new([Vec::new(), Vec::new()]);

fn name(number: usize) -> Option<&'static str> {
    NAMES.with(|names| {
        if names[0].is_empty() {
            *names = [LOW, HIGH].map(|table| table.split(' ').collect());
        }
        number.checked_sub(FIRST_HIGH).map_or_else(|| names[0].get(number), |high| names[1].get(high)).copied()
    })
}

/// Whether the call leaves everything outside the calling thread as it is.
pub fn is_query(number: usize) -> bool {
    const OTHERS: [&str; 16] = [
        "stat",
        "fstat",
        "lstat",
        "newfstatat",
        "statx",
        "access",
        "faccessat",
        "faccessat2",
        "readlink",
        "readlinkat",
        "rt_sigprocmask",
        "rt_sigpending",
        "waitid",
        "times",
        "uname",
        "sysinfo",
    ];
    let changes = |name| matches!(name, "getrandom" | "getdents" | "getdents64");
    name(number).is_some_and(|name| name.starts_with("get") && !changes(name) || OTHERS.contains(&name))
}

/// Passes a call to the kernel if that is known to be harmless.
pub fn forward(call: &Call<'_>) -> isize {
    let Some(name) = name(call.number()) else { return ENOSYS };
    match name.split_at(1) {
        ("?", _) => ENOSYS,
        ("-", "adjtimex") => adjust_clock(call.pointer(0)),
        ("-", "clock_adjtime") => adjust_clock(call.pointer(1)),
        ("-", _) => EPERM,
        ("@", _) => processes::forward(call),
        ("&", name) => system_v(name, call),
        ("!", name) => refuse(name),
        _ => paths::watch(name, call),
    }
}

fn refuse(name: &str) -> ! {
    control::refuse(Obstacle::SharedObject, name)
}

/// Answers a query with the simulated clock, which is synchronised and cannot be adjusted.
fn adjust_clock(timex: UserPtr) -> isize {
    const ADJ_OFFSET_SS_READ: u32 = 0xA001;
    const MICROS_PER_TICK: i64 = 10_000;
    if !matches!(timex.read_optional::<u32>(), Some(0 | ADJ_OFFSET_SS_READ)) {
        return EPERM;
    }
    let ([seconds, nanos], mut fields) = (clock::read(clock::REALTIME), [0i64; 26]);
    fields[9..12].copy_from_slice(&[seconds, nanos / 1000, MICROS_PER_TICK]);
    timex.write(fields);
    0
}

/// Forwards a call that creates or uses a private object, or that concerns no object.
fn system_v(name: &'static str, call: &Call<'_>) -> isize {
    const IPC_PRIVATE: i32 = 0;
    /// `IPC_INFO`, `MSG_INFO`, `SHM_INFO` and `SEM_INFO` ask for the system's limits.
    const INFO: [i32; 4] = [3, 12, 14, 19];
    let ((kind, action), [first, second, third, ..]) = (name.split_at(3), call.arguments().map(|it| it as i32));
    match action {
        "get" if first == IPC_PRIVATE => {
            let id = call.forward();
            PRIVATE.with(|private| private.push((kind, id as i32)));
            snapshot::note_shared_memory();
            id
        }
        "get" => refuse(name),
        "dt" => call.forward(),
        "ctl" if INFO.contains(if kind == "sem" { &third } else { &second }) => call.forward(),
        _ if first < 0 || PRIVATE.with(|private| private.contains(&(kind, first))) => forward_waiting(name, call),
        _ => refuse(name),
    }
}

/// Forwards a call on a System V object so that only the calling thread waits.
fn forward_waiting(name: &str, call: &Call<'_>) -> isize {
    const IPC_NOWAIT: usize = 0o4000;
    let arguments = call.arguments();
    let timeout = if name == "semtimedop" { call.pointer(3).read_optional() } else { None };
    let flags_at = if name == "msgrcv" { 4 } else { 3 };
    let is_message = matches!(name, "msgsnd" | "msgrcv");
    let attempt = || match name {
        "semop" | "semtimedop" => sys::semop_now(arguments[0], call.pointer(1), arguments[2]),
        _ if is_message => call.forward_with(flags_at, arguments[flags_at] | IPC_NOWAIT),
        _ => call.forward(),
    };
    // A semaphore's operation is its number, the change and flags.
    let operations = || (0..arguments[2] as u32 as usize).map(|at| call.pointer(1).at(6 * at).read::<[u16; 3]>());
    let may_wait = || match is_message {
        true => arguments[flags_at] & IPC_NOWAIT == 0,
        false => name.starts_with("sem") && operations().all(|[.., flags]| usize::from(flags) & IPC_NOWAIT == 0),
    };
    let attempt = || Some(attempt()).filter(|result| !matches!(*result, EAGAIN | ENOMSG) || !may_wait());
    threads::wait(timeout.map(clock::after), call.signal_mask(), attempt).unwrap_or_else(|it| it.or_timed_out(EAGAIN))
}
