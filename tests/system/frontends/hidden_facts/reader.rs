//! Sends all requests as one user or app, and records the answers.

use std::collections::BTreeMap;

use chatty_tests::{HttpResponse, IrcClient, LONG, eventually, http_request};

use super::intended::{is_clock_reply, stable_response};
use super::team::{KICKED_APP, POSTING_APP, Team};
use super::{HTTP, IRC, SLACK};

/// The answer to each request.
pub type Answers = BTreeMap<String, String>;
/// Each placeholder in the requests, such as `{room}`, and the values that it takes.
pub type Placeholders = Vec<(&'static str, Vec<String>)>;

pub struct Reader {
    pub name: &'static str,
    pub token: String,
    /// A user's connection. An app has none, and calls the Slack API instead.
    pub irc: Option<IrcClient>,
}

/// The requests in a file, with every combination of values for their placeholders.
fn expand(templates: &str, placeholders: &Placeholders) -> Vec<String> {
    let mut requests: Vec<String> = templates.lines().map(str::to_owned).collect();
    for (placeholder, values) in placeholders {
        let mut filled = Vec::new();
        for request in requests {
            if request.contains(placeholder) {
                filled.extend(values.iter().map(|value| request.replace(placeholder, value)));
            } else {
                filled.push(request);
            }
        }
        requests = filled;
    }
    requests
}

/// Sends a request in the form that `http.txt` or `slack.txt` has, and waits out any rate limit.
pub fn send(origin: &str, token: &str, request: &str) -> HttpResponse {
    let (first_word, rest) = request.split_once(' ').unwrap_or((request, ""));
    let (method, url, body) = if rest.starts_with('/') {
        let (path, body) = rest.split_once(' ').unwrap_or((rest, ""));
        (first_word, format!("{origin}/api/v1{path}"), body)
    } else {
        ("POST", format!("{origin}/api/{first_word}"), rest)
    };

    let authorization = format!("Authorization: Bearer {token}");
    let mut headers = vec![authorization.as_str()];
    if body.starts_with('{') {
        headers.push("Content-Type: application/json");
    }

    eventually(request, LONG, || {
        let response = http_request(method, &url, &headers, body.as_bytes());
        if response.status == 429 { Err(response.summary()) } else { Ok(response) }
    })
}

impl Reader {
    pub fn record(&mut self, team: &Team) -> Answers {
        let mut requests = expand(HTTP, &team.http_values);
        if self.irc.is_none() {
            requests.extend(expand(SLACK, &team.slack_values));
        }

        // These two apps must stay members of the private room. The third app tries to leave it.
        if [KICKED_APP, POSTING_APP].contains(&self.name) {
            requests.retain(|request| {
                let is_leaving = request.starts_with("DELETE") && request.ends_with("/membership");
                !is_leaving && !request.starts_with("conversations.leave")
            });
        }

        let mut answers = Answers::new();
        for request in requests {
            let response = send(&team.origin, &self.token, &request);
            assert_ne!(response.status, 401, "{}: {request}", self.name);
            let answer = stable_response(&request, response.status, &response.text());
            answers.insert(request, answer);
        }

        if let Some(irc) = &mut self.irc {
            for command in expand(IRC, &team.irc_values) {
                let mut lines = irc.command(&command);
                lines.retain(|line| !is_clock_reply(&line.command));
                let replies: Vec<_> =
                    lines.iter().map(|line| (&line.command, &line.params)).collect();
                answers.insert(command, format!("{replies:?}"));
            }
        }
        answers
    }
}
