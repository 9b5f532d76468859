//! Parses an app's acknowledgement of an interaction, within the budgets for any document, and has
//! it handled. It arrives over a socket, or as the response from the app's request URL.

use chatty_core::chat::features::apps::Interaction;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Client, SlackError, note_refusal, responses};
use crate::gateway::web::budget::{Budget, JsonError};

/// An acknowledgement, as it has arrived.
pub(super) enum Acknowledgement {
    /// A socket's message, which has the app's response under `payload`.
    Envelope(String),
    /// The body of an HTTP response.
    Body(Vec<u8>),
}

/// The ID of the envelope that a socket's message acknowledges. The rest is skipped, not stored.
pub(super) fn envelope_id(message: &str) -> Option<String> {
    #[derive(Deserialize)]
    struct Envelope {
        envelope_id: String,
    }

    serde_json::from_str::<Envelope>(message).ok().map(|envelope| envelope.envelope_id)
}

impl Acknowledgement {
    /// Shows the app's response. If that can't be parsed, the interaction stays unacknowledged, and
    /// the error is recorded for the administrators.
    pub(super) async fn handle(
        self,
        client: &Client,
        interaction: &Interaction,
    ) -> Result<(), SlackError> {
        let operation = match self {
            Self::Envelope(_) => "acknowledgement",
            Self::Body(_) => "request URL",
        };
        let share = client.share();
        let parsed = share.run(|| -> Result<_, SlackError> {
            let mut budget = Budget::default();
            let response = self.parse(&mut budget)?;
            Ok((response, share.reserve_document(budget.memory_bytes())?))
        });

        match parsed.await.unwrap_or_else(|busy| Err(busy.into())) {
            Ok((response, _memory)) => {
                share.drive(Box::pin(responses::acknowledge(client, interaction, response))).await
            }
            Err(error) => {
                let mut call = client.open().await?;
                note_refusal(&mut call, operation, Err(error)).await?;
                Ok(())
            }
        }
    }

    fn parse(self, budget: &mut Budget) -> Result<Value, SlackError> {
        let invalid = |error: JsonError| SlackError::new("invalid_json", error.to_string());
        match self {
            Self::Envelope(message) => {
                let mut envelope = budget.parse(message.as_bytes()).map_err(invalid)?;
                Ok(envelope.get_mut("payload").map(Value::take).unwrap_or_default())
            }
            Self::Body(body) => {
                if body.trim_ascii_start().starts_with(b"{") {
                    match budget.parse(&body) {
                        Err(JsonError::Malformed(_)) => {}
                        parsed => return parsed.map_err(invalid),
                    }
                }
                // Anything but a JSON object counts as the text of a message.
                Ok(json!({ "text": String::from_utf8_lossy(&body) }))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excessive_envelope_is_recognized_and_refused() {
        let deep = "[".repeat(100) + &"]".repeat(100);
        let message = format!(r#"{{"payload":{{"blocks":{deep}}},"envelope_id":"7"}}"#);
        assert_eq!(envelope_id(&message).as_deref(), Some("7"));
        let error = Acknowledgement::Envelope(message).parse(&mut Budget::default()).unwrap_err();
        assert!(error.0.reason.contains("too complex"), "{error:?}");
    }
}
