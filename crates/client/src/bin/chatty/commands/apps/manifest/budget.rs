//! Loads a manifest's JSON or YAML within budgets for its depth, its values and its text.
//!
//! The YAML loader recurses into lists and mappings, and copies the value that an alias (`*name`)
//! refers to. A small file could so exhaust the stack or the memory. The parser's events are
//! therefore measured first, which needs neither recursion nor copies.

use std::collections::BTreeMap;

use serde_json::Value;
use yaml_rust2::parser::{Parser, Tag};
use yaml_rust2::{Event, ScanError, Yaml, YamlLoader};

/// How deep lists and mappings can nest. Real manifests have fewer than ten levels.
const DEPTH_MAX: usize = 32;
/// The most keys and values, including the copies that aliases make.
const NODES_MAX: usize = 50_000;
/// The most text in keys and values, including the copies that aliases make.
const TEXT_BYTES_MAX: usize = 4 << 20;

/// Why a manifest was not loaded.
#[derive(Debug)]
pub(super) enum LoadError {
    Syntax(ScanError),
    TooDeep,
    TooManyNodes,
    TooMuchText,
}

impl std::fmt::Display for LoadError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let advice = "remove what the app doesn't need";
        match self {
            Self::Syntax(error) => write!(f, "this is neither JSON nor YAML: {error}"),
            Self::TooDeep => write!(f, "it is nested more than {DEPTH_MAX} levels deep; {advice}"),
            Self::TooManyNodes => {
                write!(f, "it has more than {NODES_MAX} values, counting aliases; {advice}")
            }
            Self::TooMuchText => {
                let mebibytes = TEXT_BYTES_MAX >> 20;
                write!(f, "it has more than {mebibytes} MiB of text, counting aliases; {advice}")
            }
        }
    }
}

impl From<ScanError> for LoadError {
    fn from(error: ScanError) -> Self {
        // The scanner reads ahead, so it can reach its own limit for brackets before ours applies.
        if error.to_string().starts_with("recursion limit") {
            Self::TooDeep
        } else {
            Self::Syntax(error)
        }
    }
}

/// The size of a value with everything in it.
#[derive(Clone, Copy, Default)]
struct Size {
    depth: usize,
    nodes: usize,
    text_bytes: usize,
}

impl Size {
    /// The size of one node without its children. The parser expands a tag's prefix for each use.
    fn of_node(text: &str, tag: Option<&Tag>) -> Self {
        let tag_bytes = tag.map_or(0, |tag| tag.handle.len() + tag.suffix.len());
        Self { depth: 1, nodes: 1, text_bytes: text.len() + tag_bytes }
    }

    fn add_child(&mut self, child: Self) -> Result<(), LoadError> {
        self.depth = self.depth.max(child.depth + 1);
        self.nodes += child.nodes;
        self.text_bytes += child.text_bytes;

        if self.depth > DEPTH_MAX {
            Err(LoadError::TooDeep)
        } else if self.nodes > NODES_MAX {
            Err(LoadError::TooManyNodes)
        } else if self.text_bytes > TEXT_BYTES_MAX {
            Err(LoadError::TooMuchText)
        } else {
            Ok(())
        }
    }
}

/// Loads the documents in a JSON or YAML text.
pub(super) fn load(text: &str) -> Result<Vec<Yaml>, LoadError> {
    // JSON is valid YAML unless it is indented with tabs, so reformat it with spaces first. That
    // indents every value by its depth, so both must be within their budgets.
    let reformatted_json = match serde_json::from_str::<Value>(text) {
        Ok(json) => {
            measure_json(&json)?;
            Some(format!("{json:#}"))
        }
        Err(_) => None,
    };

    let yaml = reformatted_json.as_deref().unwrap_or(text);
    check_yaml(yaml)?;
    Ok(YamlLoader::load_from_str(yaml)?)
}

/// Measures a value's depth and nodes. `serde_json` has already limited its depth to 128.
fn measure_json(json: &Value) -> Result<Size, LoadError> {
    let items = json.as_array().into_iter().flatten();
    let fields = json.as_object().into_iter().flat_map(serde_json::Map::values);

    let mut size = Size::of_node("", None);
    for child in items.chain(fields) {
        size.add_child(measure_json(child)?)?;
    }
    Ok(size)
}

fn check_yaml(yaml: &str) -> Result<(), LoadError> {
    let mut parser = Parser::new_from_str(yaml);
    let mut total = Size::default();
    // The lists and mappings that have not ended yet, each with its anchor.
    let mut open: Vec<(Size, usize)> = Vec::new();
    // The values that aliases can refer to, by their anchors. The anchor 0 means none.
    let mut anchored: BTreeMap<usize, Size> = BTreeMap::new();

    loop {
        let (event, _position) = parser.next_token()?;
        let (size, anchor) = match event {
            Event::StreamEnd => return Ok(()),
            Event::SequenceStart(anchor, tag) | Event::MappingStart(anchor, tag) => {
                if open.len() >= DEPTH_MAX {
                    return Err(LoadError::TooDeep);
                }
                open.push((Size::of_node("", tag.as_ref()), anchor));
                continue;
            }
            Event::SequenceEnd | Event::MappingEnd => open.pop().unwrap_or_default(),
            Event::Scalar(text, _, anchor, tag) => (Size::of_node(&text, tag.as_ref()), anchor),
            Event::Alias(target) => {
                let copy = anchored.get(&target).copied();
                (copy.unwrap_or_else(|| Size::of_node("", None)), 0)
            }
            _ => continue,
        };

        // The loader keeps a second copy of each value that has an anchor.
        if anchor != 0 {
            anchored.insert(anchor, size);
            total.add_child(size)?;
        }
        match open.last_mut() {
            Some((parent, _)) => parent.add_child(size)?,
            None => total.add_child(size)?,
        }
    }
}
