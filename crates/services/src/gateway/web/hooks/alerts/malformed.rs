//! Reads what is intact in a malformed JSON object. The usual cause is a template into which a
//! program has put a text with quotes or backslashes, without escaping them.

use serde::de::DeserializeOwned;
use serde_json::{Deserializer, Map, Value};

use crate::gateway::web::budget;

/// The members that decide which alert a body resolves.
const DECIDING_MEMBERS: [&str; 2] = ["key", "status"];

/// Whether an object has one of the [`DECIDING_MEMBERS`] twice. An unescaped text can add a member
/// and still leave valid JSON.
pub(super) fn is_ambiguous(json: &str) -> bool {
    DECIDING_MEMBERS.iter().any(|deciding| {
        budget::members(json).filter(|(name, _)| name.as_str() == *deciding).count() > 1
    })
}

/// Parses the members of an object up to the first broken one, which gets all the remaining text as
/// its value. So nothing in that text can replace an earlier member, such as the status.
///
/// If one of the [`DECIDING_MEMBERS`] is there twice, the status becomes "firing". A false
/// resolution would page nobody.
pub(super) fn salvage(json: &str) -> Value {
    let mut members = Map::new();
    let mut is_in_doubt = false;
    let mut rest = json.trim_start().strip_prefix('{').unwrap_or_default();
    while let Some((name, after_name)) = parse_start::<String>(rest)
        && let Some(value_text) = after_name.strip_prefix(':')
    {
        is_in_doubt |= DECIDING_MEMBERS.contains(&name.as_str()) && members.contains_key(&name);
        let Some((value, after_member)) = intact_value(value_text) else {
            members.entry(name).or_insert_with(|| broken_text(value_text).into());
            break;
        };
        members.entry(name).or_insert(value);
        rest = after_member;
    }

    if is_in_doubt && let Some(status) = members.get_mut("status") {
        *status = "firing".into();
    }
    Value::Object(members)
}

/// Parses the value at the start of a text, and returns it with the text after it.
fn parse_start<T: DeserializeOwned>(text: &str) -> Option<(T, &str)> {
    let mut values = Deserializer::from_str(text).into_iter::<T>();
    let value = values.next()?.ok()?;
    Some((value, text.get(values.byte_offset()..)?.trim_start()))
}

/// Parses a member's value, if the next member or the end of the object follows it.
fn intact_value(text: &str) -> Option<(Value, &str)> {
    let (value, after_value) = parse_start::<Value>(text)?;
    if matches!(after_value, "" | "}") {
        return Some((value, ""));
    }

    let next = after_value.strip_prefix(',')?.trim_start();
    let is_member = parse_start::<String>(next).is_some_and(|(_, after)| after.starts_with(':'));
    (is_member || next == "}").then_some((value, next))
}

/// The rest of an object as a text, without the quotes and the brace around it.
fn broken_text(rest: &str) -> String {
    let rest = rest.trim();
    let rest = rest.strip_suffix('}').unwrap_or(rest).trim_end();
    let rest = rest.strip_prefix('"').unwrap_or(rest);
    rest.strip_suffix('"').unwrap_or(rest).to_owned()
}

#[cfg(test)]
mod tests {
    use super::super::report_in;

    #[test]
    fn an_unescaped_text_pages_and_resolves_by_its_key() {
        let intact = report_in(r#"{"key":"db1","status":"down"}"#);
        for text in [r#"no "db1", it said"#, r#"a 19" rack"#, r"C:\data is full"] {
            for (status, is_resolved) in [("down", false), ("up", true)] {
                let report =
                    report_in(format!(r#"{{"key":"db1", "status":"{status}", "text":"{text}"}}"#));
                assert_eq!(report.fingerprint, intact.fingerprint);
                assert_eq!((report.title.as_str(), report.is_resolved()), (text, is_resolved));
            }
        }
    }

    #[test]
    fn a_broken_text_cannot_change_the_status() {
        let body = r#"{"key":"db1","status":"down","text":"a","status":"up","b":"""}"#;
        assert!(!report_in(body).is_resolved());
    }

    #[test]
    fn a_repeated_status_or_key_fires_the_first_key() {
        let intact = report_in(r#"{"key":"db1","status":"down"}"#);
        for members in [
            r#""status":"TRIGGERED","text":"a","status":"up""#,
            "\"status\":\"TRIGGERED\",\"text\":\"a\nb\",\"status\":\"up\"",
            r#""text":"a","status":"up","status":"TRIGGERED""#,
            r#""text":"a","status":"up","status":"TRIGGERED","b":""""#,
            r#""status":"RESOLVED","text":"a","key":"db2""#,
        ] {
            let report = report_in(format!(r#"{{"key":"db1",{members}}}"#));
            assert!(!report.is_resolved() && report.fingerprint == intact.fingerprint, "{members}");
        }
    }

    #[test]
    fn a_status_inside_a_value_does_not_stop_a_resolution() {
        for member in [r#""body":{"status":200}"#, r#""text":"body == {"status":"UP"}""#] {
            let report = report_in(format!(r#"{{"key":"db1","status":"RESOLVED",{member}}}"#));
            assert!(report.is_resolved(), "{member}");
        }
    }

    #[test]
    fn any_other_malformed_object_pages() {
        for (body, title, description) in [
            (r#"{"msg":"disk "a" full"}"#, r#"disk "a" full"#, ""),
            (r#"{"msg":"Down",}"#, "Down", ""),
            ("{msg: Down}", "Alert", "{msg: Down}"),
            ("{", "Alert", "{"),
        ] {
            let report = report_in(body);
            assert_eq!([report.title, report.description], [title, description]);
        }
    }
}
