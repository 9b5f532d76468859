//! Identifies the alerts behind an event from Alertmanager or Grafana. Those send one event for a
//! whole group, with the same key whichever of its alerts are firing.
//!
//! The custom detail `firing` lists the alerts, as a text or as JSON depending on the version. Only
//! their labels count, because annotations often include a measurement.

use std::collections::BTreeSet;

use serde_json::Value;

use super::super::{key_fingerprint, text};
use crate::gateway::web::budget::Budget;

/// Returns a hash of the set of firing alerts, or `None` if the details don't describe a group.
/// The event's `key` goes into the hash, so that readers can't test guesses at a hidden label.
pub(super) fn identity(details: &Value, key: &str) -> Option<String> {
    let count = text::raw(&details["num_firing"]);
    let label_sets = label_sets(&details["firing"]);
    if count.is_empty() && label_sets.is_empty() {
        return None;
    }

    // If a custom template has written the list, the count is all that tells groups apart.
    let group = serde_json::json!([key, count, label_sets]).to_string();
    Some(format!("{:016x}", key_fingerprint("chatty firing alerts", &group)))
}

/// The labels of each alert, as one text.
fn label_sets(firing: &Value) -> BTreeSet<String> {
    let Some(list) = firing.as_str() else { return label_sets_in_json(firing) };
    match Budget::default().parse(list.as_bytes()) {
        Ok(alerts) => label_sets_in_json(&alerts),
        Err(_) => label_sets_in_text(list),
    }
}

fn label_sets_in_json(alerts: &Value) -> BTreeSet<String> {
    let label_sets = text::items(alerts).iter().filter_map(|alert| alert.get("labels"));
    label_sets.map(Value::to_string).collect()
}

/// Each alert has a heading for its labels, and then one for its annotations, even if it has none.
fn label_sets_in_text(list: &str) -> BTreeSet<String> {
    let alerts = list.split("Labels:\n").skip(1);
    let sections = alerts.filter_map(|alert| alert.split_once("\nAnnotations:"));
    sections.map(|(labels, _)| labels.to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::super::report_in;
    use super::*;

    fn as_text(hosts: &[&str], percent: u8) -> Value {
        let alerts = hosts.iter().map(|host| {
            let annotations = format!(" - summary = {percent}% full\nLabels:\n - used = {percent}");
            format!("Labels:\n - host = {host}\nAnnotations:\n{annotations}\nSource: \n")
        });
        alerts.collect::<Vec<_>>().concat().into()
    }

    fn as_json(hosts: &[&str], percent: u8) -> Value {
        let alerts = hosts
            .iter()
            .map(|host| json!({ "labels": { "host": host }, "annotations": { "used": percent } }));
        alerts.collect()
    }

    fn as_json_in_text(hosts: &[&str], percent: u8) -> Value {
        as_json(hosts, percent).to_string().into()
    }

    #[test]
    fn the_labels_change_only_with_the_set_of_firing_alerts() {
        for list in [as_text, as_json, as_json_in_text] {
            let labels = |hosts: &[&str], percent: u8| {
                let details = json!({ "num_firing": hosts.len(), "firing": list(hosts, percent) });
                let payload = json!({ "severity": "error", "custom_details": details });
                let event =
                    json!({ "event_action": "trigger", "dedup_key": "a", "payload": payload });
                report_in(event.to_string()).labels
            };

            let first = labels(&["db1", "db2"], 91);
            assert_eq!(first[0].to_string(), "severity=error");
            assert_eq!(labels(&["db2", "db1"], 97), first);
            assert_ne!(labels(&["db1", "db3"], 91), first);
            assert_ne!(labels(&["db1", "db2", "db3"], 91), first);
        }
    }

    #[test]
    fn a_custom_list_is_identified_by_its_count() {
        let of = |count: &str, list: &str| {
            identity(&json!({ "num_firing": count, "firing": list }), "key").unwrap()
        };
        assert_eq!(of("1", "db1 is 91% full"), of("1", "db1 is 97% full"));
        assert_ne!(of("1", "full"), of("2", "full"));
        assert_eq!(identity(&json!({ "firing": "for 3 minutes" }), "key"), None);
    }
}
