//! Parses `level` in the `[log]` section of `server.toml`. The value is a list of *directives*, as
//! in `info,chatty_server=debug`: a default level, and levels for individual *targets*, which are
//! crates or modules.
//!
//! `tracing-subscriber` treats an unknown word as a target name and logs only that target, so a
//! typo would silence the log. Such words are rejected here. A value without a default level gets
//! `error` as its default, so that errors of other targets are still logged.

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

/// The crates that are known as targets.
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
pub(super) fn parse_filter(text: &str) -> Result<String, String> {
    let mut directives = Vec::new();
    let mut has_default_level = false;
    for directive in text.split(',').map(str::trim).filter(|directive| !directive.is_empty()) {
        if directive.contains(['[', '{', '}', ']']) {
            // Span and field filters are left to `EnvFilter`, which checks them below.
            directives.push(directive.to_owned());
        } else if let Some((target, level_name)) = directive.split_once('=') {
            directives.push(target_directive(target.trim(), level_name.trim())?);
        } else if let Some(level) = parse_level(directive) {
            has_default_level = true;
            directives.push(level.to_owned());
        } else if is_known_target(directive) {
            // A target without a level logs everything.
            directives.push(format!("{directive}=trace"));
        } else {
            return Err(not_a_level(directive));
        }
    }

    if directives.is_empty() {
        return Err(not_a_level(text));
    }
    if !has_default_level {
        directives.insert(0, "error".to_owned());
    }

    let filter = directives.join(",");
    if EnvFilter::try_new(&filter).is_err() {
        return Err(not_a_level(text));
    }
    Ok(filter)
}

/// Checks both halves of a `target=level` directive, and returns it with the level's standard name.
fn target_directive(target: &str, level_name: &str) -> Result<String, String> {
    // Only a name that looks like one of ours is checked. Any other may be that of a library.
    if target.starts_with("chatty") && !is_known_target(target) {
        return Err(not_a_level(target));
    }

    let level = parse_level(level_name).ok_or_else(|| not_a_level(level_name))?;
    Ok(format!("{target}={level}"))
}

/// Returns the standard name of the level that `word` names, directly or as a synonym.
fn parse_level(word: &str) -> Option<&'static str> {
    let word = word.to_lowercase();
    for (name, synonyms) in LEVELS {
        if name == word || synonyms.contains(&word.as_str()) {
            return Some(name);
        }
    }
    None
}

/// Whether `word` is a known crate, a module in one, or a common prefix such as `chatty`.
fn is_known_target(word: &str) -> bool {
    let crate_name = word.split("::").next().unwrap_or_default();
    if crate_name.is_empty() {
        return false;
    }

    // A prefix must end before an underscore, so `chatty` counts but `chat` does not.
    let mut remainders = TARGETS.iter().filter_map(|target| target.strip_prefix(crate_name));
    remainders.any(|rest| rest.is_empty() || rest.starts_with('_'))
}

/// The error for a word that is neither a level nor a target.
fn not_a_level(word: &str) -> String {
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
        for (written, expected) in levels {
            assert_eq!(parse_filter(written).as_deref(), Ok(expected), "{written:?}");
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
        for (written, expected) in filters {
            assert_eq!(parse_filter(written).as_deref(), Ok(expected), "{written:?}");
        }
    }

    #[test]
    fn typos_are_rejected_with_the_valid_levels() {
        for word in
            ["", " , ", "warnign", "loud", "6", "info,verbos", "chatty_sever=debug", "a=b=c"]
        {
            let error = parse_filter(word).unwrap_err();
            assert!(error.contains("use \"error\", \"warn\", \"info\""), "{word:?}: {error}");
        }
    }
}
