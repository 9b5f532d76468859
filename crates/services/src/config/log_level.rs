//! Parses the log level setting: a default level, and levels for individual targets.
//!
//! `tracing-subscriber` treats an unknown word as a target name and logs only that target, so a
//! typo would silence the log. Such words are rejected here, and errors are always logged.

use tracing_subscriber::EnvFilter;

/// Each level and its accepted synonyms.
const LEVELS: [(&str, &[&str]); 6] = [
    ("error", &["err", "errors", "critical", "fatal", "1"]),
    ("warn", &["warning", "warnings", "2"]),
    ("info", &["information", "notice", "normal", "3"]),
    ("debug", &["4"]),
    ("trace", &["all", "5"]),
    ("off", &["none", "0"]),
];

/// The crates that log.
const TARGETS: [&str; 10] = [
    "chatty_core",
    "chatty_net",
    "chatty_server",
    "fjall",
    "lsm_tree",
    "mio",
    "quinn",
    "quinn_proto",
    "quinn_udp",
    "rustls",
];

/// Parses a configured log level into a `tracing-subscriber` filter.
///
/// # Errors
/// Names the invalid part and the accepted values.
pub(super) fn filter(text: &str) -> Result<String, String> {
    let mut filter = Vec::new();
    let mut has_default_level = false;
    for word in text.split(',').map(str::trim).filter(|word| !word.is_empty()) {
        if word.contains(['[', '{', '}', ']']) {
            // Span and field filters are left to `EnvFilter`, which checks them below.
            filter.push(word.to_owned());
        } else if let Some((target, level_name)) = word.split_once('=') {
            let target = target.trim();
            let level_name = level_name.trim();
            // Other names may be libraries, which cannot be checked.
            if target.starts_with("chatty") && !is_target(target) {
                return Err(wrong(target));
            }
            let target_level = level(level_name).ok_or_else(|| wrong(level_name))?;
            filter.push(format!("{target}={target_level}"));
        } else if let Some(level) = level(word) {
            has_default_level = true;
            filter.push(level.to_owned());
        } else if is_target(word) {
            filter.push(format!("{word}=trace"));
        } else {
            return Err(wrong(word));
        }
    }

    if filter.is_empty() {
        return Err(wrong(text));
    }

    if !has_default_level {
        filter.insert(0, "error".to_owned());
    }
    let filter = filter.join(",");
    EnvFilter::try_new(&filter).map(|_| filter).map_err(|_| wrong(text))
}

/// Returns the level that a word or one of its synonyms names.
fn level(word: &str) -> Option<&'static str> {
    let word = word.to_lowercase();
    for (name, synonyms) in LEVELS {
        if name == word || synonyms.contains(&word.as_str()) {
            return Some(name);
        }
    }
    None
}

/// Whether this is a known crate, a module in one, or a common prefix such as `chatty`.
fn is_target(word: &str) -> bool {
    let name = word.split("::").next().unwrap_or_default();
    if name.is_empty() {
        return false;
    }

    // A prefix must end between two words of the crate's name.
    let mut remainders = TARGETS.iter().filter_map(|target| target.strip_prefix(name));
    remainders.any(|rest| rest.is_empty() || rest.starts_with('_'))
}

/// The error for a word that is neither a level nor a target.
fn wrong(word: &str) -> String {
    format!(
        "{word:?} is not a log level; use \"error\", \"warn\", \"info\", \"debug\", \"trace\" or \
         \"off\", optionally with levels for modules, as in \"info,chatty_server=debug\""
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn level_synonyms_are_accepted() {
        let levels = [
            ("warn", "warn"),
            ("warning", "warn"),
            ("Warning", "warn"),
            ("WARN", "warn"),
            (" info ", "info"),
            ("err", "error"),
            ("3", "info"),
            ("off", "off"),
        ];
        for (written, meant) in levels {
            assert_eq!(filter(written).as_deref(), Ok(meant), "{written:?}");
        }
    }

    #[test]
    fn targets_get_their_own_levels_and_errors_stay_logged() {
        let filters = [
            ("info, chatty_server = Debug", "info,chatty_server=debug"),
            ("chatty_net::endpoint=debug", "error,chatty_net::endpoint=debug"),
            ("quinn", "error,quinn=trace"),
            ("warning,hyper=info", "warn,hyper=info"),
        ];
        for (written, meant) in filters {
            assert_eq!(filter(written).as_deref(), Ok(meant), "{written:?}");
        }
    }

    #[test]
    fn typos_are_rejected_with_the_valid_levels() {
        for word in
            ["", " , ", "warnign", "loud", "6", "info,verbos", "chatty_sever=debug", "a=b=c"]
        {
            let error = filter(word).unwrap_err();
            assert!(error.contains("use \"error\", \"warn\", \"info\""), "{word:?}: {error}");
        }
    }
}
