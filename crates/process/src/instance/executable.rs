//! Refuses a program into which the library cannot be preloaded, before it runs. It would reach real servers.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use object::elf::{EM_X86_64, FileHeader64, PF_W, PT_LOAD};
use object::read::ReadCache;
use object::read::elf::{FileHeader, ProgramHeader};
use object::{Endianness, Error};
use overtake_platform::Refusal;

use super::refusals::cannot_run;

/// The kernel follows no more interpreters of scripts.
const MAX_INTERPRETERS: usize = 5;

/// The dynamic loader that the ABI prescribes.
const USUAL_LOADER: &str = "/lib64/ld-linux-x86-64.so.2";

const FOR_LINKING: &str = "use a program that links glibc dynamically, as Python, Node, Java and Rust do by default";
const FOR_GO: &str = "Go makes its own system calls and cannot be checked; run the command without that program";
const FOR_PROCESSOR: &str = "use a build of the program for x86-64";
const FOR_PRIVILEGES: &str = "run the command without that program, or with a copy that has no privileges";
const FOR_TYPESCRIPT: &str = "tsx and other loaders of TypeScript start esbuild; compile first (`npx tsc`) and check \
    the JavaScript, or let Node strip the types (`node job.ts`, from Node 22.18 on)";

/// Finds a program as a shell would.
pub fn find(program: &OsStr, directory: &Path, search_path: &OsStr) -> Result<PathBuf, Refusal> {
    let (candidates, place) = match program.as_bytes().contains(&b'/') {
        true => (vec![directory.join(program)], ""),
        false => (std::env::split_paths(search_path).map(|it| directory.join(it).join(program)).collect(), " on PATH"),
    };
    let is_program =
        |path: &PathBuf| path.metadata().is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o111 != 0);
    candidates.into_iter().find(is_program).ok_or_else(|| {
        let help = "give the program and its arguments as separate words, as in `-- python3 job.py`, or `chmod +x` it";
        cannot_run(format!("there is no executable file {program:?}{place}"), help)
    })
}

/// Inspects the program, or the interpreter of a script, and returns its dynamic loader. Relative paths start at
/// `directory`.
pub fn inspect(program: &Path, directory: &Path) -> Result<PathBuf, Refusal> {
    let mut path = program.to_owned();
    for _ in 0..MAX_INTERPRETERS {
        let refuse = |what: &str, help: &str| {
            let help = if path.ends_with("esbuild") { FOR_TYPESCRIPT } else { help };
            cannot_run(format!("{} {what}, so its clock and sockets cannot be controlled", path.display()), help)
        };
        let mut start = Vec::new();
        let file =
            File::open(directory.join(&path)).and_then(|file| (&file).take(256).read_to_end(&mut start).and(Ok(file)));
        let file = match file {
            Ok(file) => file,
            // `exec` will fail.
            Err(error) if error.kind() != std::io::ErrorKind::PermissionDenied => break,
            Err(_) => return Err(refuse("is not readable", "make it readable, as with `chmod +r`")),
        };
        if let Some(line) = start.strip_prefix(b"#!") {
            if has_stray_return(line) {
                let evidence = format!("the first line of {} ends with CRLF, as on Windows", path.display());
                return Err(cannot_run(evidence, "convert the script's line endings to LF, as with `dos2unix`"));
            }
            let interpreter = line.split(u8::is_ascii_whitespace).find(|word| !word.is_empty()).unwrap_or_default();
            path = OsStr::from_bytes(interpreter).into();
        } else if file.metadata().is_ok_and(|it| it.permissions().mode() & 0o6000 != 0) {
            return Err(refuse("sets its user or group id", FOR_PRIVILEGES));
        } else if rustix::fs::fgetxattr(&file, "security.capability", &mut [0u8; 64][..]).is_ok() {
            return Err(refuse("has file capabilities", FOR_PRIVILEGES));
        } else if start.starts_with(b"\x7fELF") {
            let loader = loader(file).unwrap_or(Err(("is not a 64-bit program", FOR_PROCESSOR)));
            return loader.map_err(|(what, help)| refuse(what, help));
        } else {
            break;
        }
    }
    Ok(USUAL_LOADER.into())
}

/// Whether the kernel takes a carriage return for a part of the name of a script's interpreter.
fn has_stray_return(script: &[u8]) -> bool {
    let line = script.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii_start();
    line.ends_with(b"\r")
        && line.split(|byte| *byte == b' ').next().is_some_and(|it| it == line || it.ends_with(b"/env"))
}

/// The loader of an ELF file, or why it would not preload the library and what to do about that.
fn loader(file: File) -> Result<Result<PathBuf, (&'static str, &'static str)>, Error> {
    let data = &ReadCache::new(file);
    let header = FileHeader64::<Endianness>::parse(data)?;
    if is_go(header, data)? {
        return Ok(Err(("is a Go program", FOR_GO)));
    }
    let (endian, mut loader) = (header.endian()?, None);
    for segment in header.program_headers(endian, data)? {
        loader = loader.or(segment.interpreter(endian, data)?);
    }
    Ok(match loader.map(String::from_utf8_lossy) {
        _ if header.e_machine(endian) != EM_X86_64 => Err(("is for another processor", FOR_PROCESSOR)),
        None => Err(("is statically linked", FOR_LINKING)),
        Some(loader) if loader.contains("ld-linux") => Ok(loader.as_ref().into()),
        Some(_) => Err(("does not use glibc", FOR_LINKING)),
    })
}

/// Go's linker writes a note unless the build id is turned off, and since Go 1.13 always a record about the build.
fn is_go(header: &FileHeader64<Endianness>, data: &ReadCache<File>) -> Result<bool, Error> {
    const RECORD_SECTION: &[u8] = b".go.buildinfo";
    const RECORD_START: &[u8] = b"\xff Go buildinf:";

    let endian = header.endian()?;
    let segments = header.program_headers(endian, data)?;
    let mut notes = segments.iter().filter_map(|segment| segment.notes(endian, data).ok()?);
    if notes.any(|mut notes| std::iter::from_fn(|| notes.next().ok()?).any(|note| note.name() == b"Go")) {
        return Ok(true);
    }
    if let Some(sections) = header.sections(endian, data).ok().filter(|sections| !sections.is_empty()) {
        return Ok(sections.section_by_name(endian, RECORD_SECTION).is_some());
    }
    // A program runs without its table of sections. The record is then somewhere in its variables.
    let writable = segments.iter().filter(|it| it.p_type(endian) == PT_LOAD && it.p_flags(endian).contains(PF_W));
    let mut contents = writable.filter_map(|segment| segment.data(endian, data).ok());
    Ok(contents.any(|bytes| bytes.windows(RECORD_START.len()).any(|window| window == RECORD_START)))
}
