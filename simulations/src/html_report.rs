//! Renders a run as a self-contained HTML page: a lane for each server and client, arrows for
//! messages, bars for faults, and a marker for the violation.
//!
//! All data from the run is in one JSON script element with `<` escaped, and the page displays it
//! only as text.

use serde_json::{Value, json};

use crate::schedule::InjectedFault;
use crate::trace::{Participant, RunTrace};
use crate::world::{Failure, World};

const PAGE: &str = include_str!("html_report/page.html");

/// The maximum length of a message's description. The rest is cut off.
const DESCRIPTION_MAX: usize = 2000;

/// Renders a run that was traced.
pub fn render(title: &str, world: &World, failure: Option<&Failure>) -> String {
    let empty = RunTrace::default();
    let tape = world.trace.as_ref().unwrap_or(&empty);
    let servers = world.server_names();
    let lane = |who: Participant| match who {
        Participant::Server(n) => n,
        Participant::Client(n) => servers.len() + n,
    };
    let lanes = servers
        .iter()
        .map(|(name, late)| json!({ "name": name, "server": true, "late": late }))
        .chain(world.client_names().map(|name| json!({ "name": name, "server": false })));

    let arrows = tape.arrows.iter().map(|arrow| {
        json!({
            "from": lane(arrow.from),
            "to": lane(arrow.to),
            "sent": arrow.sent.as_micros(),
            "came": arrow.arrived.as_micros(),
            "kind": arrow.kind,
            "what": truncate(&arrow.what),
        })
    });

    let marks = tape.marks.iter().map(|mark| {
        json!({ "lane": lane(mark.who), "at": mark.at.as_micros(), "what": truncate(&mark.what) })
    });
    let end = world.now().as_micros();
    let faults = world.injected().iter().map(|happened| {
        let clients = happened.client.map(|n| servers.len() + n);
        let lanes: Vec<usize> = happened.servers.iter().copied().chain(clients).collect();
        json!({
            "name": happened.injection.fault.name(),
            "what": describe_fault(happened, &servers),
            "lanes": lanes,
            "from": happened.from.as_micros(),
            "until": happened.until.as_micros().min(end),
        })
    });

    let kinds = |to_server: bool| -> Vec<&str> {
        let mut kinds: Vec<&str> = tape
            .arrows
            .iter()
            .filter(|arrow| match (arrow.from, arrow.to) {
                (Participant::Client(_), _) => to_server,
                (_, Participant::Client(_)) => !to_server,
                _ => false,
            })
            .map(|arrow| arrow.kind.as_str())
            .collect();
        kinds.sort_unstable();
        kinds.dedup();
        kinds
    };

    let mut about = world.swarm().to_string();
    if tape.left_out > 0 {
        about.push_str(&format!("; the first {} arrows are left out", tape.left_out));
    }

    let data = json!({
        "title": title,
        "about": about,
        "failure": failure.map(|f| json!({ "what": f.what, "at": f.at.as_micros() })),
        "lanes": lanes.collect::<Vec<Value>>(),
        "arrows": arrows.collect::<Vec<Value>>(),
        "marks": marks.collect::<Vec<Value>>(),
        "faults": faults.collect::<Vec<Value>>(),
        "asked": kinds(true),
        "told": kinds(false),
        "span": [world.began().as_micros().saturating_sub(100_000), end],
    });
    PAGE.replacen("@DATA@", &data.to_string().replace('<', "\\u003c"), 1)
}

fn truncate(what: &str) -> String {
    let mut short: String = what.chars().take(DESCRIPTION_MAX).collect();
    if short.len() < what.len() {
        short.push('…');
    }
    short
}

fn describe_fault(injected: &InjectedFault, servers: &[(String, bool)]) -> String {
    let names: Vec<&str> = injected
        .servers
        .iter()
        .filter_map(|n| servers.get(*n).map(|(name, _)| name.as_str()))
        .collect();

    let target = match injected.client {
        Some(client) => format!("person{client}"),
        None => names.join(", "),
    };
    let injection = &injected.injection;
    format!(
        "{target}, for {:.3} s, {} of 100 hard.{}",
        injection.duration.as_secs_f64(),
        injection.strength,
        injection.fault.description()
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::time::Time;

    #[test]
    fn run_data_cannot_escape_its_script_element() {
        let what = "</script><script>alert(1)</script> \u{2028} \"'".to_string();
        let failure = Failure { what: what.clone(), at: Time::from_micros(7) };
        let page = render(&what, &World::new(1), Some(&failure));
        let rest = page.split_once("id=\"data\">").expect("the data").1;
        let (data, _) = rest.split_once("</script>").expect("its end");
        assert!(!data.contains('<'), "nothing in the data opens an element");
        let read: Value = serde_json::from_str(data).expect("the data is whole");
        assert_eq!(read["failure"]["what"], what);
        assert_eq!(read["title"], what);
    }

    #[test]
    fn page_loads_no_external_resources() {
        for word in ["http:", "https:", "src=", "href=", "@import", "url(", "fetch("] {
            assert!(!PAGE.contains(word), "{word} is in the page");
        }
    }
}
