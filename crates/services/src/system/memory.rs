//! Finds out how much memory a server may count on, from Linux's `/proc` and control groups. The
//! server fits its limits into that budget.

use std::fs;
use std::path::Path;

/// The budget in bytes: the limit of this process's control group, or half of the machine's memory
/// if that is less.
pub(crate) fn budget() -> u64 {
    budget_under(Path::new("/"))
}

/// Computes the budget from the files under `root`, which tests can replace.
fn budget_under(root: &Path) -> u64 {
    let read = |file: &Path| fs::read_to_string(root.join(file)).unwrap_or_default();
    let half_machine = read("proc/meminfo".as_ref()).lines().find_map(|line| {
        let kib = line.strip_prefix("MemTotal:")?.trim_end_matches("kB").trim();
        Some(kib.parse::<u64>().ok()? * 1024 / 2)
    });
    let groups = read("proc/self/cgroup".as_ref());

    let mut limits: Vec<_> = half_machine.into_iter().collect();
    for line in groups.lines() {
        // A line has the form `ID:CONTROLLERS:/GROUP`.
        let Some((_id, rest)) = line.split_once(':') else { continue };
        let Some((controllers, group)) = rest.split_once(":/") else { continue };

        // Version 2 of control groups names no controllers, and version 1 has a line for memory.
        let (mount, file) = match controllers {
            "" => ("sys/fs/cgroup", "memory.max"),
            "memory" => ("sys/fs/cgroup/memory", "memory.limit_in_bytes"),
            _ => continue,
        };

        // The limits of all parent groups apply too. That includes the top one, which is where a
        // container sees its own group, whatever its name.
        let files =
            Path::new(group).ancestors().map(|ancestor| Path::new(mount).join(ancestor).join(file));
        limits.extend(files.filter_map(|file| read(&file).trim().parse::<u64>().ok()));
    }
    limits.into_iter().min().unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn smallest_limit_counts_in_both_versions_of_control_groups() {
        let root = tempfile::tempdir().unwrap();
        let with = |file: &str, text: &str| {
            let file = root.path().join(file);
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, text).unwrap();
            budget_under(root.path())
        };
        assert_eq!(
            with("proc/self/cgroup", "4:memory:/docker/1\n0::/system.slice/chatty\n"),
            u64::MAX
        );
        assert_eq!(with("proc/meminfo", "MemTotal:           8 kB\nMemFree: 1 kB\n"), 4096);
        assert_eq!(with("sys/fs/cgroup/system.slice/chatty/memory.max", "max\n"), 4096);
        assert_eq!(with("sys/fs/cgroup/system.slice/memory.max", "3000\n"), 3000);
        assert_eq!(with("sys/fs/cgroup/memory/memory.limit_in_bytes", "2000\n"), 2000);
    }
}
