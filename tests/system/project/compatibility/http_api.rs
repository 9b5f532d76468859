//! Programs that were written for a released HTTP API keep working.

use chatty_tests::{Release, TestCluster, http_request};
use serde_json::{Value, json};

fn string(value: &Value) -> &str {
    value.as_str().expect("a string")
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn parse(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_else(|error| panic!("{error}: {json}"))
}

/// Version 0.2.0 named no charset, so some libraries decoded the stream as Latin-1.
const EVENT_STREAM: &str = "text/event-stream; charset=utf-8";

/// The content of a body. For an event stream, that is the names and data, without the opaque IDs.
fn content(media_type: &str, body: &str) -> Value {
    let field = |line: &str| match line.split_once(": ")? {
        ("event", name) => Some(json!(name)),
        ("data", data) => Some(parse(data)),
        _ => None,
    };
    match media_type {
        "application/json" => parse(body),
        EVENT_STREAM => body.lines().filter_map(field).collect(),
        _ => body.into(),
    }
}

/// Objects may gain keys. The values of the `varying` keys only have to keep their type.
fn matches(now: &Value, then: &Value, varying: &[Value]) -> bool {
    match (now, then) {
        (Value::Object(now), Value::Object(then)) => then.iter().all(|(key, then)| {
            now.get(key).is_some_and(|now| {
                if varying.contains(&json!(key)) {
                    std::mem::discriminant(now) == std::mem::discriminant(then)
                } else {
                    matches(now, then, varying)
                }
            })
        }),
        (Value::Array(now), Value::Array(then)) => {
            now.len() == then.len()
                && now.iter().zip(then).all(|(now, then)| matches(now, then, varying))
        }
        _ => now == then,
    }
}

#[test]
fn recorded_requests_get_the_recorded_responses() {
    assert_recorded_responses(Release::LAST, "roster", "http.jsonl");
}

#[test]
fn recorded_polls_previews_and_profiles_are_unchanged() {
    assert_recorded_responses(Release::LAST, "extras", "extras-http.jsonl");
}

fn assert_recorded_responses(release: Release, scenario: &'static str, requests: &str) {
    let cluster = TestCluster::from_fixture(release.sample(scenario));
    // Some requests name a time that must be in the future.
    let _servers = super::start_a_minute_after_the_recording(&cluster);
    cluster.wait_converged();
    for exchange in release.read(requests).lines().map(parse) {
        let [method, path, body] = ["method", "path", "body"].map(|key| string(&exchange[key]));
        let headers: Vec<&str> = items(&exchange["headers"]).iter().map(string).collect();
        let url = cluster.web_address("s1") + path;

        let response = http_request(method, &url, &headers, body.as_bytes());

        let recorded = &exchange["response"];
        assert_eq!(recorded["status"], response.status, "{method} {path}: {}", response.text());
        for (name, value) in recorded["headers"].as_object().expect("headers") {
            let value =
                value.as_str().map(|it| if it == "text/event-stream" { EVENT_STREAM } else { it });
            assert_eq!(response.header(name), value, "{method} {path}: {name}");
        }
        let media_type = response.header("content-type").unwrap_or_default();
        let now = content(media_type, &response.text());
        let then = content(media_type, string(&recorded["body"]));
        let is_same = matches(&now, &then, items(&exchange["varying"]));
        assert!(is_same, "{method} {path}\n  then {then}\n  now  {now}");
    }
}

/// Compares two OpenAPI descriptions. The released one must be contained in the current one, apart
/// from its prose and the names of its schemas, and requests must need nothing new.
struct Descriptions<'a> {
    current: &'a Value,
    released: &'a Value,
}

/// Keywords that reject requests if they are added.
const CONSTRAINTS: [&str; 7] =
    ["required", "enum", "pattern", "minimum", "maximum", "minLength", "maxLength"];

fn resolve<'a>(document: &'a Value, value: &'a Value) -> &'a Value {
    let Some(reference) = value["$ref"].as_str() else { return value };
    document.pointer(reference.trim_start_matches('#')).expect("the reference resolves")
}

impl Descriptions<'_> {
    /// Fails with the path of the first incompatible change.
    fn check(&self) -> Result<(), String> {
        ["servers", "security", "paths"]
            .iter()
            .try_for_each(|key| self.compare(key, &self.current[key], &self.released[key]))
    }

    fn compare(&self, path: &str, now: &Value, then: &Value) -> Result<(), String> {
        let now = resolve(self.current, now);
        let then = resolve(self.released, then);
        let is_request = !path.contains("/responses/");
        let is_compatible = match (now, then) {
            (Value::Object(current), Value::Object(released)) => {
                for (key, then) in released {
                    if !(then.is_string() && matches!(&**key, "description" | "summary" | "title"))
                    {
                        self.compare(&format!("{path}/{key}"), &now[key], then)?;
                    }
                }
                let mut added = current.iter().filter(|(key, _)| !released.contains_key(*key));
                !is_request
                    || !added
                        .any(|(key, it)| CONSTRAINTS.contains(&&**key) || it["required"] == true)
            }
            (Value::Array(now), Value::Array(then)) => {
                let is_same = |now: &Value, then: &Value| self.compare(path, now, then).is_ok();
                let mut added =
                    now.iter().filter(|now| !then.iter().any(|then| is_same(now, then)));
                let is_closed = path.ends_with(if is_request { "/required" } else { "/type" });
                then.iter().all(|then| now.iter().any(|now| is_same(now, then)))
                    && !added.any(|item| is_closed || item["required"] == true)
            }
            // A parameter may become optional.
            (Value::Bool(false), Value::Bool(true)) => is_request && path.ends_with("/required"),
            _ => now == then,
        };
        if is_compatible { Ok(()) } else { Err(format!("{path} was {then}, and is {now}")) }
    }
}

#[test]
fn description_is_compatible_with_the_released_one() {
    let cluster = TestCluster::up(1);
    let url = cluster.web_address("s1") + "/api/v1/openapi.json";
    let current = &http_request("GET", &url, &[], b"").ok();
    for release in [Release::Third, Release::Fourth, Release::Fifth, Release::LAST] {
        let released = &parse(&release.read("openapi.json"));
        assert_eq!(Descriptions { current, released }.check(), Ok(()), "{release:?}");
    }
}

#[test]
fn comparison_of_descriptions_allows_only_additions() {
    let text = Release::Third.read("openapi.json");
    let released = &parse(&text);
    for (from, to, is_compatible) in [
        (r#""summary":""#, r#""summary":"Reworded. "#, true),
        (r#""properties":{"#, r#""properties":{"new":{},"#, true),
        (r#""parameters":[]"#, r#""parameters":[{"name":"new"}]"#, true),
        (r#""parameters":[]"#, r#""parameters":[{"name":"new","required":true}]"#, false),
        (r#""required":["text""#, r#""required":["new","text""#, false),
        (r#""required":false"#, r#""required":true"#, false),
        (r#""/me""#, r#""/myself""#, false),
        (r#""nick":"#, r#""nickname":"#, false),
        (r#""boolean""#, r#""string""#, false),
    ] {
        assert!(text.contains(from), "{from}");
        let result = Descriptions { current: &parse(&text.replace(from, to)), released }.check();
        assert_eq!(result.is_ok(), is_compatible, "{to}: {result:?}");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn requests_of_third_release_get_the_recorded_responses() {
        assert_recorded_responses(Release::Third, "roster", "http.jsonl");
    }

    #[test]
    #[ignore = "long"]
    fn requests_of_fourth_release_get_the_recorded_responses() {
        assert_recorded_responses(Release::Fourth, "roster", "http.jsonl");
    }

    #[test]
    #[ignore = "long"]
    fn requests_of_fifth_release_get_the_recorded_responses() {
        assert_recorded_responses(Release::Fifth, "roster", "http.jsonl");
        assert_recorded_responses(Release::Fifth, "extras", "extras-http.jsonl");
    }
}
