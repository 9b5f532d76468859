//! Tests of the system call trace parser.

use super::*;

fn hex(text: &str) -> String {
    text.bytes().map(|byte| format!("\\x{byte:02x}")).collect()
}

#[test]
fn interrupted_write_is_ordered_by_completion() {
    let file = hex("/d/a");
    let new = hex("/d/b");
    let log = format!(
        "7 1.5 openat(AT_FDCWD<{}>, \"{file}\", O_WRONLY|O_CREAT, 0600) = 3<{file}>\n\
         7 2.0 write(3<{file}>, \"{}\", 2 <unfinished ...>\n\
         8 2.1 mkdir(\"{new}\", 0700) = 0\n\
         7 2.2 <... write resumed>) = 2\n\
         7 2.3 fsync(3<{file}>) = 0\n\
         8 2.4 mkdir(\"{new}\", 0700) = -1 EEXIST (File exists)\n",
        hex("/"),
        hex("hi"),
    );
    let steps = read(log.as_bytes(), Path::new("/d")).unwrap();
    let ops: Vec<FileOp> = steps.into_iter().map(|step| step.op).collect();
    let a = PathBuf::from("a");
    assert_eq!(
        ops,
        [
            FileOp::Open { path: a.clone(), empty: false },
            FileOp::Folder("b".into()),
            FileOp::Write { path: a.clone(), at: Some(0), bytes: b"hi".to_vec() },
            FileOp::Sync(a),
        ]
    );
}

#[test]
fn descriptor_can_be_reused_before_its_close_returns() {
    let old = hex("/d/a");
    let new = hex("/d/b");
    let log = format!(
        "7 2.0 close(3<{old}> <unfinished ...>\n\
         8 2.1 open(\"{new}\", O_WRONLY) = 3<{new}>\n\
         7 2.2 <... close resumed>) = 0\n\
         8 2.3 write(3<{new}>, \"{}\", 2) = 2\n",
        hex("hi"),
    );
    let steps = read(log.as_bytes(), Path::new("/d")).unwrap();
    assert_eq!(steps[0].op, FileOp::Write { path: "b".into(), at: Some(0), bytes: b"hi".to_vec() });
}

/// Creates a directory containing a file `a` with the given content. Also returns the file's path
/// in `strace` notation.
fn folder(name: &str, a: &str) -> (PathBuf, String) {
    let root = std::env::temp_dir().join(format!("chatty-{name}-{}", std::process::id()));
    let _ = fs::remove_dir_all(&root);
    fs::create_dir_all(&root).unwrap();
    fs::write(root.join("a"), a).unwrap();
    let file = hex(root.join("a").to_str().unwrap());
    (root, file)
}

#[test]
fn unfinished_write_is_inferred_from_directory_state() {
    let ends = [
        " <detached ...>",
        " <unfinished ...>",
        " <unfinished ...>\n8 2.1 lseek(4, 0, SEEK_SET) = 0\n7 2.2 <... write resumed>) = ?",
        ")         = ?",
        ") = ? <unavailable>",
    ];
    for (flags, at) in [("O_WRONLY", [0, 3].map(Some)), ("O_WRONLY|O_APPEND", [None; 2])] {
        for (end, arrived) in ends.iter().flat_map(|end| ["", "ne", "new!"].map(|a| (end, a))) {
            let (root, file) = folder("never-back", &format!("old{arrived}"));
            let old = hex("old");
            let new = hex("new!");
            let log = format!(
                "7 1.5 openat(AT_FDCWD<{}>, \"{file}\", {flags}) = 3<{file}>\n\
                 7 1.6 write(3<{file}>, \"{old}\", 3) = 3\n\
                 7 2.0 write(3<{file}>, \"{new}\", 4{end}\n",
                hex("/"),
            );
            let steps = read(log.as_bytes(), &root).unwrap();
            let ops: Vec<FileOp> = steps.into_iter().map(|step| step.op).collect();
            let write = |(at, text): (Option<u64>, &str)| {
                let path = "a".into();
                let bytes = text.as_bytes().to_vec();
                (!text.is_empty()).then_some(FileOp::Write { path, at, bytes })
            };
            let due: Vec<FileOp> = at.into_iter().zip(["old", arrived]).filter_map(write).collect();
            assert_eq!(ops, due, "{flags}, {end}");
            fs::remove_dir_all(root).unwrap();
        }
    }
}

#[test]
fn other_unfinished_calls_are_inferred_from_directory_state() {
    let (root, a) = folder("never-known", "old");
    let b = hex(root.join("b").to_str().unwrap());
    let calls = [
        (format!("unlink(\"{a}\""), None),
        (format!("unlink(\"{b}\""), Some(FileOp::Remove("b".into()))),
        (format!("rename(\"{a}\", \"{b}\""), None),
        (format!("rename(\"{b}\", \"{a}\""), Some(FileOp::Rename("b".into(), "a".into()))),
        (format!("mkdir(\"{b}\", 0700"), None),
        (format!("ftruncate(3<{a}>, 0"), None),
        (format!("ftruncate(3<{a}>, 3"), Some(FileOp::Resize("a".into(), 3))),
        (format!("creat(\"{a}\", 0600"), None),
        (format!("fsync(3<{a}>"), None),
        // The process exited before `strace` could inspect the call.
        (format!("write(3<{a}>, 0x7f0123456789, 3"), None),
        ("???(".to_owned(), None),
    ];
    for (call, op) in calls {
        let steps = read(format!("7 2.0 {call} <detached ...>\n").as_bytes(), &root).unwrap();
        assert_eq!(steps.into_iter().next().map(|step| step.op), op, "{call}");
    }
    fs::remove_dir_all(root).unwrap();
}

#[test]
fn only_last_call_of_thread_may_be_unfinished() {
    let sync = |end: &str| format!("7 2.0 fsync(3<{}>{end}\n", hex("/d/a"));
    for end in [" <detached ...>", " <unfinished ...>", ") = ?"] {
        let refused = read((sync(end) + &sync(") = 0")).as_bytes(), Path::new("/d"));
        assert!(refused.unwrap_err().contains("never came back"));
    }
    let again = sync(") = ? ERESTARTSYS (To be restarted if SA_RESTART is set)") + &sync(") = 0");
    assert_eq!(read(again.as_bytes(), Path::new("/d")).unwrap().len(), 1);
}

#[test]
fn writes_to_unnamed_files_are_ignored() {
    let log = format!("7 2.0 write(3<{}>(deleted), \"{}\", 2) = 2\n", hex("/d/a"), hex("hi"));
    assert!(read(log.as_bytes(), Path::new("/d")).unwrap().is_empty());
}

#[test]
fn unknown_write_syscall_is_rejected() {
    let log = format!("7 1.5 fallocate(3<{}>, 0, 0, 4096) = 0\n", hex("/d/a"));
    assert!(read(log.as_bytes(), Path::new("/d")).unwrap_err().contains("fallocate"));
}
