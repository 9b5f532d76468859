//! Parses a program's file operations from `strace` output.
//!
//! Only operations that change the disk are read, in the order in which they happened. An unknown
//! writing call ends the recording, because a disk rebuilt without it would prove nothing.
//!
//! A killed process leaves calls that never return. Each may have taken effect fully, partly or not
//! at all, which the folder shows once the process is gone.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The system calls that are traced. Those in the last row are rejected.
const CALLS: &str = "openat,open,creat,close,lseek,write,pwrite64,fsync,fdatasync,ftruncate,\
    truncate,rename,renameat,renameat2,unlink,unlinkat,mkdir,mkdirat,rmdir,link,linkat,\
    writev,pwritev,pwritev2,fallocate,copy_file_range,sendfile,sync_file_range,symlink,symlinkat";
/// The longest single write that is recorded.
const BYTES_MAX: &str = "67108864";
/// The line endings of calls that have not returned yet, or never did because the process was
/// killed.
const UNFINISHED: [&str; 4] = [" <unfinished ...>", " <detached ...>", "= ?", "= ? <unavailable>"];

/// One operation on the file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileOp {
    /// A file is opened and created if necessary.
    Open {
        /// The file.
        path: PathBuf,
        /// Whether it is truncated.
        empty: bool,
    },
    /// Bytes are written.
    Write {
        /// The file.
        path: PathBuf,
        /// The offset, or `None` to append.
        at: Option<u64>,
        /// The data.
        bytes: Vec<u8>,
    },
    /// A file's length is changed.
    Resize(PathBuf, u64),
    /// A file or a folder is synced.
    Sync(PathBuf),
    /// A file or a folder is renamed.
    Rename(PathBuf, PathBuf),
    /// A hard link is created.
    Link(PathBuf, PathBuf),
    /// A file or an empty folder is removed.
    Remove(PathBuf),
    /// A folder is created.
    Folder(PathBuf),
}

/// An operation and its start time.
#[derive(Clone, Debug)]
pub struct Step {
    /// When it started, as Unix time in seconds.
    pub begun: f64,
    /// The operation.
    pub op: FileOp,
}

/// An `strace` command that records file operations in `log`. The traced program must use absolute
/// paths.
pub fn strace(log: &Path) -> Command {
    let mut strace = Command::new("strace");
    strace.args(["-f", "--seccomp-bpf", "-qqq", "-ttt", "-y", "-xx", "-e", "signal=none"]);
    strace.args(["-s", BYTES_MAX, "-e", &format!("trace={CALLS}"), "-o"]).arg(log);
    strace
}

/// Parses the recorded operations on files below `root`, which must be as the process left them.
///
/// # Errors
/// A line is not understood.
pub fn read(log: &[u8], root: &Path) -> Result<Vec<Step>, String> {
    let mut reader = Reader { root, files: BTreeMap::new(), begun: BTreeMap::new() };
    let mut steps = Vec::new();
    for line in log.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let line = std::str::from_utf8(line).map_err(|_| "the recording is no text")?;
        steps.extend(reader.line(line).map_err(|reason| explained(&reason, line))?);
    }

    let mut cut_off: Vec<(f64, String)> = std::mem::take(&mut reader.begun).into_values().collect();
    cut_off.sort_by(|(one, _), (other, _)| one.total_cmp(other));
    for (begun, call) in cut_off {
        steps.extend(reader.interrupted(begun, &call).map_err(|reason| explained(&reason, &call))?);
    }
    Ok(steps)
}

fn explained(reason: &str, line: &str) -> String {
    format!("{reason}: {}", line.chars().take(300).collect::<String>())
}

struct Reader<'a> {
    root: &'a Path,
    /// The offset of each open file, or `None` in append mode.
    files: BTreeMap<u32, Option<u64>>,
    /// Unfinished calls by thread. Those left at the end never returned.
    begun: BTreeMap<String, (f64, String)>,
}

impl Reader<'_> {
    fn line(&mut self, line: &str) -> Result<Option<Step>, String> {
        let words = line.split_once(' ');
        let words =
            words.and_then(|(thread, rest)| Some((thread, rest.trim_start().split_once(' ')?)));
        let (thread, (time, call)) = words.ok_or("a line of the recording is cut")?;
        let time: f64 = time.parse().map_err(|_| "no time")?;

        // Another thread may get the same descriptor before `close` returns.
        if let Some(file) = call.strip_prefix("close(").and_then(|file| number(file).ok()) {
            self.files.remove(&file);
        }

        let (time, call) = match (self.begun.remove(thread), call.strip_prefix("<... ")) {
            (None, None) => (time, Cow::Borrowed(call)),
            (Some((time, first)), Some(end)) => {
                let (_, rest) = end.split_once("resumed>").ok_or("an end without a call")?;
                (time, Cow::Owned(first + rest))
            }
            (None, Some(_)) => return Err("an end without a beginning".into()),
            (Some(_), None) => return Err("a call after one that never came back".into()),
        };
        if let Some(first) = UNFINISHED.iter().find_map(|end| call.strip_suffix(*end)) {
            self.begun.insert(thread.into(), (time, first.into()));
            return Ok(None);
        }
        self.call(time, &call)
    }

    fn call(&mut self, begun: f64, call: &str) -> Result<Option<Step>, String> {
        let (call, result) = call.rsplit_once(" = ").ok_or("no result")?;
        let result = result.trim_start();
        if result.starts_with('-') || result.starts_with('?') {
            return Ok(None); // it failed, or is restarted after a signal
        }

        let number: u64 = result
            .split(|c: char| !c.is_ascii_digit())
            .next()
            .and_then(|digits| digits.parse().ok())
            .ok_or("a result that is no number")?;
        let (name, arguments) = parts(call)?;
        let op = self.parse_op(name, &arguments, number)?;
        Ok(op.map(|op| Step { begun, op }))
    }

    /// The effect of a call that never returned.
    fn interrupted(&mut self, begun: f64, call: &str) -> Result<Option<Step>, String> {
        let (name, arguments) = parts(call)?;
        // The process died before its memory could be read, so the call never started.
        if arguments.iter().any(|argument| argument.starts_with("0x")) {
            return Ok(None);
        }

        // For a write this is its byte count. The result of other calls does not matter.
        let whole = arguments.get(2).and_then(|bytes| bytes.parse().ok()).unwrap_or(0);
        let op = self.parse_op(name, &arguments, whole)?.and_then(|op| self.observed(op));
        Ok(op.map(|op| Step { begun, op }))
    }

    /// The part of an operation that is visible in the folder.
    fn observed(&self, mut op: FileOp) -> Option<FileOp> {
        let length = |path: &Path| fs::metadata(self.root.join(path)).ok().map(|file| file.len());
        let is_seen = match &mut op {
            FileOp::Write { path, at, bytes } => {
                let file = fs::read(self.root.join(path)).unwrap_or_default();
                let arrived = arrived(&file, *at, bytes);
                bytes.truncate(arrived);
                arrived > 0
            }
            FileOp::Open { path, empty } => length(path).is_some_and(|now| now == 0 || !*empty),
            FileOp::Resize(path, to) => length(path) == Some(*to),
            FileOp::Rename(path, _) | FileOp::Remove(path) => length(path).is_none(),
            FileOp::Link(_, path) | FileOp::Folder(path) => length(path).is_some(),
            FileOp::Sync(_) => false,
        };
        is_seen.then_some(op)
    }

    fn parse_op(
        &mut self,
        name: &str,
        all: &[&str],
        result: u64,
    ) -> Result<Option<FileOp>, String> {
        let argument = |nth: usize| all.get(nth).copied().ok_or("too few arguments");
        let op = match name {
            "openat" | "open" | "creat" => {
                let at = usize::from(name == "openat");
                let path = if at == 1 {
                    self.below(argument(0)?, argument(1)?)?
                } else {
                    self.path(argument(0)?)?
                };
                let flags = if name == "creat" { "O_CREAT|O_TRUNC" } else { argument(at + 1)? };
                let file = u32::try_from(result).map_err(|_| "no file")?;
                self.files.insert(file, (!flags.contains("O_APPEND")).then_some(0));

                let created = flags.contains("O_CREAT");
                let empty = flags.contains("O_TRUNC");
                (created || empty)
                    .then_some(path)
                    .flatten()
                    .map(|path| FileOp::Open { path, empty })
            }
            // It took effect when it began.
            "close" => None,
            "lseek" => {
                if let Some(Some(at)) = self.files.get_mut(&number(argument(0)?)?) {
                    *at = result;
                }
                None
            }
            "write" => {
                let Some(path) = self.open(argument(0)?)? else { return Ok(None) };
                let mut bytes = text(argument(1)?)?;
                bytes.truncate(usize::try_from(result).unwrap_or(usize::MAX));
                let held = self.files.get_mut(&number(argument(0)?)?).ok_or("not an open file")?;
                let at = *held;
                if let Some(at) = held {
                    *at += result;
                }
                Some(FileOp::Write { path, at, bytes })
            }
            "pwrite64" => {
                let Some(path) = self.open(argument(0)?)? else { return Ok(None) };
                let mut bytes = text(argument(1)?)?;
                bytes.truncate(usize::try_from(result).unwrap_or(usize::MAX));
                let at = argument(3)?.parse().map_err(|_| "no place")?;
                Some(FileOp::Write { path, at: Some(at), bytes })
            }
            "fsync" | "fdatasync" => self.open(argument(0)?)?.map(FileOp::Sync),
            "ftruncate" => {
                let length = argument(1)?.parse().map_err(|_| "no length")?;
                self.open(argument(0)?)?.map(|path| FileOp::Resize(path, length))
            }
            "truncate" => {
                let length = argument(1)?.parse().map_err(|_| "no length")?;
                self.path(argument(0)?)?.map(|path| FileOp::Resize(path, length))
            }
            "rename" | "link" => {
                let from = self.path(argument(0)?)?;
                let to = self.path(argument(1)?)?;
                two(name, from, to)?
            }
            "renameat" | "renameat2" | "linkat" => {
                let from = self.below(argument(0)?, argument(1)?)?;
                let to = self.below(argument(2)?, argument(3)?)?;
                two(name, from, to)?
            }
            "unlink" | "rmdir" => self.path(argument(0)?)?.map(FileOp::Remove),
            "unlinkat" => self.below(argument(0)?, argument(1)?)?.map(FileOp::Remove),
            "mkdir" => self.path(argument(0)?)?.map(FileOp::Folder),
            "mkdirat" => self.below(argument(0)?, argument(1)?)?.map(FileOp::Folder),
            // It guarantees nothing.
            "sync_file_range" => None,
            // Any call is allowed on other descriptors, such as sockets.
            _ => match self.open(argument(0)?)? {
                Some(_) => return Err(format!("{name} is not known to the power-cut explorer")),
                None => None,
            },
        };
        Ok(op)
    }

    /// The file of `3</path>`, if it is one of ours.
    fn open(&self, file: &str) -> Result<Option<PathBuf>, String> {
        let Some((_, path)) = file.split_once('<') else { return Ok(None) };
        // `3</path>(deleted)`: writes to a deleted file do not survive.
        let Some(path) = path.strip_suffix('>') else { return Ok(None) };
        Ok(self.ours(text(path)?, Path::new("/")))
    }

    fn path(&self, quoted: &str) -> Result<Option<PathBuf>, String> {
        Ok(self.ours(text(quoted)?, Path::new("/")))
    }

    /// A name in a folder: `AT_FDCWD</folder>` or `3</folder>`.
    fn below(&self, folder: &str, name: &str) -> Result<Option<PathBuf>, String> {
        let folder = folder.split_once('<').map_or("", |(_, path)| path.trim_end_matches('>'));
        let folder = String::from_utf8(text(folder)?).map_err(|_| "a folder that is no text")?;
        Ok(self.ours(text(name)?, Path::new(&folder)))
    }

    /// A path relative to the recorded folder. `None` for paths elsewhere, deleted files and
    /// sockets.
    fn ours(&self, path: Vec<u8>, folder: &Path) -> Option<PathBuf> {
        let path = String::from_utf8(path).ok().filter(|path| !path.ends_with(" (deleted)"))?;
        if path.contains(".sock") {
            return None;
        }
        folder.join(path).strip_prefix(self.root).ok().map(Path::to_owned)
    }
}

/// The name and the arguments of `write(3</a>, "\x41", 1)`.
fn parts(call: &str) -> Result<(&str, Vec<&str>), String> {
    let (name, arguments) = call.split_once('(').ok_or("no call")?;
    Ok((name, arguments.trim_end().trim_end_matches(')').split(", ").collect()))
}

/// How many of the bytes written at this offset, or appended, are in the file.
fn arrived(file: &[u8], at: Option<u64>, bytes: &[u8]) -> usize {
    let Some(at) = at else {
        return (1..=bytes.len()).rev().find(|count| file.ends_with(&bytes[..*count])).unwrap_or(0);
    };
    let there = usize::try_from(at).ok().and_then(|at| file.get(at..)).unwrap_or_default();
    there.iter().zip(bytes).take_while(|(there, written)| there == written).count()
}

fn two(name: &str, from: Option<PathBuf>, to: Option<PathBuf>) -> Result<Option<FileOp>, String> {
    match (from, to) {
        (Some(from), Some(to)) if name.starts_with("link") => Ok(Some(FileOp::Link(from, to))),
        (Some(from), Some(to)) => Ok(Some(FileOp::Rename(from, to))),
        (None, None) => Ok(None),
        _ => Err("a file crosses the border of the recorded folder".into()),
    }
}

fn number(file: &str) -> Result<u32, String> {
    let digits = file.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
    digits.parse().map_err(|_| "no file".into())
}

/// Decodes `\x41\x42`, with or without surrounding quotes.
fn text(hex: &str) -> Result<Vec<u8>, String> {
    let hex = hex.trim_matches('"').as_bytes();
    let digit = |byte: u8| char::from(byte).to_digit(16).and_then(|digit| u8::try_from(digit).ok());
    hex.chunks(4)
        .map(|piece| match piece {
            [b'\\', b'x', high, low] => Some(digit(*high)? << 4 | digit(*low)?),
            _ => None,
        })
        .collect::<Option<Vec<u8>>>()
        .ok_or_else(|| "a text is cut".into())
}

#[cfg(test)]
mod tests;
