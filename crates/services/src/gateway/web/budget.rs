//! Limits the JSON and the forms that other programs send.
//!
//! A limit on a body's bytes is not enough: as a [`Value`], the seven bytes `{"":0},` take a hundred
//! times as much memory. So a text is measured before it is parsed. Measuring allocates nothing, and
//! stops at the first excess.

use serde_json::Value;

/// How deeply arrays and objects can be nested. Slack's deepest blocks need fewer than 20 levels.
const DEPTH_MAX: usize = 64;
/// The most values in a document. Fifty menus with 100 options each have about 26,000.
const VALUES_MAX: usize = 50_000;
/// The most memory for a parsed document. Those menus take about 9 MiB.
pub(super) const MEMORY_BYTES_MAX: usize = 16 << 20;
/// The most fields in a form.
const FIELDS_MAX: usize = 1000;
/// Roughly the memory of a parsed value, with its key or with the spare capacity of its array.
const VALUE_BYTES: usize = 64;
/// Roughly the additional memory of a parsed object, which is one node of a B-tree.
const OBJECT_BYTES: usize = 640;

/// The budget that a document exceeds.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Excess {
    #[error("the JSON is too complex: nest it at most {} levels deep", DEPTH_MAX)]
    Depth,
    #[error("the JSON is too complex: send at most {0} values")]
    Values(usize),
    #[error("the JSON is too complex: it needs over {} MiB; send fewer objects", MEMORY_BYTES_MAX >> 20)]
    Memory,
    #[error("the form is too complex: send at most {} fields", FIELDS_MAX)]
    Fields,
}

/// Why a text was not parsed.
#[derive(Debug, thiserror::Error)]
pub(super) enum JsonError {
    #[error(transparent)]
    Excess(#[from] Excess),
    #[error(transparent)]
    Malformed(#[from] serde_json::Error),
}

/// What one document has used so far. A form is one document, however many of its fields are JSON.
#[derive(Default)]
pub(super) struct Budget {
    values: usize,
    memory_bytes: usize,
}

impl Budget {
    /// Parses JSON, if it fits into the rest of this budget.
    pub(super) fn parse(&mut self, json: &[u8]) -> Result<Value, JsonError> {
        self.charge_json(json)?;
        Ok(serde_json::from_slice(json)?)
    }

    /// Charges what parsing this JSON would take. It need not be well-formed.
    pub(super) fn charge_json(&mut self, json: &[u8]) -> Result<(), Excess> {
        self.charge(1, json.len())?;
        for Mark { byte, depth, .. } in marks(json) {
            if depth > DEPTH_MAX {
                return Err(Excess::Depth);
            }
            match byte {
                b'{' => self.charge(1, OBJECT_BYTES)?,
                b'[' | b',' => self.charge(1, 0)?,
                _ => {}
            }
        }
        Ok(())
    }

    /// Charges what the fields of a URL-encoded form take as strings.
    pub(super) fn charge_form(&mut self, form: &[u8]) -> Result<(), Excess> {
        let fields = form.split(|byte| *byte == b'&').take(FIELDS_MAX + 1).count();
        if fields > FIELDS_MAX {
            return Err(Excess::Fields);
        }
        self.charge(fields, form.len())
    }

    /// Charges a number of values, and the memory that they need beyond [`VALUE_BYTES`] each.
    pub(super) fn charge(&mut self, values: usize, extra_bytes: usize) -> Result<(), Excess> {
        self.values += values;
        self.memory_bytes += values * VALUE_BYTES + extra_bytes;
        if self.values > VALUES_MAX {
            return Err(Excess::Values(VALUES_MAX));
        }
        if self.memory_bytes > MEMORY_BYTES_MAX {
            return Err(Excess::Memory);
        }
        Ok(())
    }

    /// Roughly the memory that the parsed document takes.
    pub(super) const fn memory_bytes(&self) -> usize {
        self.memory_bytes
    }
}

/// A bracket, brace or comma that is not inside a string.
struct Mark {
    offset: usize,
    byte: u8,
    /// How many arrays and objects are open, including the one that this mark opens or closes.
    depth: usize,
}

fn marks(json: &[u8]) -> impl Iterator<Item = Mark> {
    let mut next = 0;
    let mut depth: usize = 0;
    std::iter::from_fn(move || {
        let mut is_in_string = false;
        while next < json.len() {
            let offset = next;
            let byte = json[offset];
            next += 1;
            match byte {
                b'"' => is_in_string = !is_in_string,
                b'\\' if is_in_string => next += 1,
                _ if is_in_string => {}
                b'[' | b'{' => {
                    depth += 1;
                    return Some(Mark { offset, byte, depth });
                }
                b']' | b'}' => {
                    let mark = Mark { offset, byte, depth };
                    depth = depth.saturating_sub(1);
                    return Some(mark);
                }
                b',' => return Some(Mark { offset, byte, depth }),
                _ => {}
            }
        }
        None
    })
}

/// A JSON object, cut up so that the items of one long array can be parsed one at a time.
pub(super) struct Split<'a> {
    /// The object, in which that array is empty.
    pub(super) rest: String,
    pub(super) items: Vec<&'a str>,
    /// Whether the array's end was reached. Otherwise, what follows `items` is missing from `rest`.
    pub(super) is_complete: bool,
}

/// Cuts up to `items_max` items out of the array at an object's `key`. Returns `None` if there is no
/// such array. The items need not be well-formed.
pub(super) fn split<'a>(json: &'a str, key: &str, items_max: usize) -> Option<Split<'a>> {
    let quoted_key = format!("\"{key}\"");
    let follows_key = |offset: usize| {
        let before = json[..offset].trim_end().strip_suffix(':');
        before.is_some_and(|before| before.trim_end().ends_with(&quoted_key))
    };

    let mut array_start = None;
    let mut item_start = 0;
    let mut items = Vec::new();
    for Mark { offset, byte, depth } in marks(json.as_bytes()) {
        match (array_start, byte, depth) {
            (None, b'[', 2) if follows_key(offset) => {
                item_start = offset + 1;
                array_start = Some(item_start);
            }
            (Some(_), b',', 2) => {
                items.push(json[item_start..offset].trim());
                item_start = offset + 1;
                if items.len() == items_max {
                    break;
                }
            }
            (Some(start), b']', 2) => {
                items.push(json[item_start..offset].trim());
                if items == [""] {
                    items.clear();
                }
                let rest = [&json[..start], &json[offset..]].concat();
                return Some(Split { rest, items, is_complete: true });
            }
            _ => {}
        }
    }

    let rest = [&json[..array_start?], "]}"].concat();
    Some(Split { rest, items, is_complete: false })
}

/// The keys of a JSON object, each with the unparsed text of its value. Skips what is malformed.
pub(super) fn members(object: &str) -> impl Iterator<Item = (String, &str)> {
    let mut start = None;
    marks(object.as_bytes()).filter(|mark| mark.depth == 1).filter_map(move |mark| {
        let member = &object[start.replace(mark.offset + 1)?..mark.offset];
        let mut strings = serde_json::Deserializer::from_str(member).into_iter::<String>();
        let key = strings.next()?.ok()?;
        let value = member.get(strings.byte_offset()..)?.trim_start().strip_prefix(':')?;
        Some((key, value.trim()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn charge(json: &str) -> Result<(), Excess> {
        Budget::default().charge_json(json.as_bytes())
    }

    #[test]
    fn each_budget_has_its_error() {
        assert_eq!(charge(&"[".repeat(DEPTH_MAX)), Ok(()));
        assert_eq!(charge(&"[".repeat(DEPTH_MAX + 1)), Err(Excess::Depth));
        assert_eq!(charge(&"0,".repeat(VALUES_MAX - 1)), Ok(()));
        assert_eq!(charge(&"0,".repeat(VALUES_MAX)), Err(Excess::Values(VALUES_MAX)));
        assert_eq!(charge(&r#"{"":0},"#.repeat(24_000)), Err(Excess::Memory));
    }

    #[test]
    fn only_marks_outside_strings_count() {
        let deep = "[".repeat(100);
        assert_eq!(charge(&format!(r#"["\"{deep}"]"#)), Ok(()));
        assert_eq!(charge(&format!(r#"["\\",{deep}"#)), Err(Excess::Depth));
    }

    #[test]
    fn only_the_outermost_array_of_a_key_is_split() {
        let json = r#"{"a":{"k":[1]},"k" : [ {"b":[2,3]}, "],é" ],"z":4}"#;
        let Split { rest, items, is_complete } = split(json, "k", 2).unwrap();
        assert!(is_complete);
        assert_eq!(rest, r#"{"a":{"k":[1]},"k" : [],"z":4}"#);
        assert_eq!(items, [r#"{"b":[2,3]}"#, r#""],é""#]);
        assert!(split(json, "b", 100).is_none());

        let Split { rest, items, is_complete } = split(json, "k", 1).unwrap();
        assert_eq!(rest, r#"{"a":{"k":[1]},"k" : []}"#);
        assert_eq!((items.len(), is_complete), (1, false));
    }
}
