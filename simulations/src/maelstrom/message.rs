//! Maelstrom's messages: one JSON object per line, `{"src": …, "dest": …, "body": {"type": …}}`
//! (`doc/protocol.md` of jepsen-io/maelstrom). Our frames travel between nodes in bodies of type
//! `frames`, each as its kind and encoded body in hexadecimal.

use std::fmt;

use chatty_core::types::strings::hex;
use chatty_core::wire::Wire;
use chatty_core::wire::frame::Frame;
use serde_json::{Map, Value, json};

/// The maximum length of a line. A batch of frames is much smaller.
pub const LINE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// One message.
#[derive(Clone, Debug, PartialEq)]
pub struct Message {
    /// The sender.
    pub src: String,
    /// The recipient.
    pub dest: String,
    /// The body, including its `type`.
    pub body: Map<String, Value>,
}

/// Why a line is not a valid message. The line was ignored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Malformed {
    /// It is not a JSON object, for this reason.
    Json(String),
    /// This field is missing or has the wrong type.
    Field(&'static str),
    /// A frame cannot be decoded.
    Frame(String),
}

impl fmt::Display for Malformed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Json(error) => write!(f, "a line that is no JSON object: {error}"),
            Self::Field(name) => write!(f, "a line whose {name:?} is missing or of another kind"),
            Self::Frame(error) => write!(f, "a frame that cannot be read: {error}"),
        }
    }
}

impl std::error::Error for Malformed {}

/// Maelstrom's error codes (`resources/errors.edn`). All of these are definite: the operation did
/// not happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Code {
    /// The request type is unknown.
    NotSupported = 10,
    /// The node is temporarily unavailable.
    Unavailable = 11,
    /// The request is malformed.
    Malformed = 12,
    /// The node's state doesn't allow the request.
    Precondition = 22,
}

impl Message {
    /// Parses a line.
    ///
    /// # Errors
    /// Why it is invalid.
    pub fn parse(line: &str) -> Result<Self, Malformed> {
        let value: Value =
            serde_json::from_str(line).map_err(|error| Malformed::Json(error.to_string()))?;
        let Value::Object(mut object) = value else {
            return Err(Malformed::Json("it is something else".into()));
        };

        let mut text = |name| match object.remove(name) {
            Some(Value::String(text)) => Ok(text),
            _ => Err(Malformed::Field(name)),
        };
        let src = text("src")?;
        let dest = text("dest")?;
        let Some(Value::Object(body)) = object.remove("body") else {
            return Err(Malformed::Field("body"));
        };
        Ok(Self { src, dest, body })
    }

    /// Serializes the message, without a line terminator.
    pub fn line(&self) -> String {
        json!({"src": self.src, "dest": self.dest, "body": self.body}).to_string()
    }

    /// Its type; empty if it has none.
    pub fn kind(&self) -> &str {
        self.text("type").unwrap_or_default()
    }

    /// A string field of the body.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.body.get(name)?.as_str()
    }

    /// The ID that a reply must refer to, if a reply is wanted.
    pub fn id(&self) -> Option<u64> {
        self.body.get("msg_id")?.as_u64()
    }

    /// The ID of the request that this replies to.
    pub fn in_reply_to(&self) -> Option<u64> {
        self.body.get("in_reply_to")?.as_u64()
    }
}

/// Builds the body that carries one batch of frames from one node to another.
pub fn encode_frames(frames: &[impl AsRef<Frame>]) -> Map<String, Value> {
    let frames: Vec<Value> = frames
        .iter()
        .map(|frame| {
            let mut bytes = vec![frame.as_ref().kind()];
            frame.as_ref().encode_body(&mut bytes);
            Value::String(hex::encode(&bytes))
        })
        .collect();
    let mut body = Map::new();
    body.insert("type".into(), "frames".into());
    body.insert("frames".into(), frames.into());
    body
}

/// Decodes all frames in a body.
///
/// # Errors
/// The error of the first frame that cannot be decoded.
pub fn decode_frames(body: &Map<String, Value>) -> Result<Vec<Frame>, Malformed> {
    let Some(Value::Array(frames)) = body.get("frames") else {
        return Err(Malformed::Field("frames"));
    };

    let read = |frame: &Value| {
        let text = frame.as_str().ok_or_else(|| Malformed::Frame("it is no text".into()))?;
        let bytes =
            hex::decode(text).ok_or_else(|| Malformed::Frame("it is not hexadecimal".into()))?;
        let (kind, rest) =
            bytes.split_first().ok_or_else(|| Malformed::Frame("it is empty".into()))?;
        Frame::decode(*kind, rest).map_err(|error| Malformed::Frame(error.to_string()))
    };
    frames.iter().map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_core::wire::frame::{Digest, Logs};
    use std::sync::Arc;

    #[test]
    fn frames_round_trip() {
        let frames = [Frame::Digest(Digest { hash: 7 }), Frame::Prune(Logs { logs: vec![] })];
        let body = encode_frames(&frames.clone().map(Arc::new));
        let message = Message { src: "n1".into(), dest: "n2".into(), body };
        let read = Message::parse(&message.line()).unwrap();
        assert_eq!(read, message);
        assert_eq!(decode_frames(&read.body).unwrap(), frames);
    }

    #[test]
    fn malformed_message_is_rejected_with_reason() {
        for (line, reason) in [
            ("", "no JSON object"),
            ("[1]", "something else"),
            (r#"{"dest":"n1","body":{}}"#, "\"src\" is missing"),
            (r#"{"src":"c1","dest":7,"body":{}}"#, "\"dest\" is missing"),
            (r#"{"src":"c1","dest":"n1","body":3}"#, "\"body\" is missing"),
        ] {
            let error = Message::parse(line).unwrap_err().to_string();
            assert!(error.contains(reason), "{line}: {error}");
        }
    }

    #[test]
    fn frames_that_cannot_be_read_are_refused_with_the_reason() {
        for (frames, reason) in [
            (r#"{"frames":7}"#, "missing"),
            (r#"{"frames":[7]}"#, "no text"),
            (r#"{"frames":["0"]}"#, "hexadecimal"),
            (r#"{"frames":["zz"]}"#, "hexadecimal"),
            (r#"{"frames":["+1"]}"#, "hexadecimal"),
            (r#"{"frames":[""]}"#, "empty"),
            (r#"{"frames":["ff"]}"#, "255"),
            (r#"{"frames":["03"]}"#, "cannot be read"),
        ] {
            let body = serde_json::from_str(frames).unwrap();
            let error = decode_frames(&body).unwrap_err().to_string();
            assert!(error.contains(reason), "{frames}: {error}");
        }
    }
}
