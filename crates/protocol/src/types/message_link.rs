//! Builds and parses links to messages.
//!
//! A *link* has the form `message/ROOM/AUTHOR/MID`, whose three IDs are the message's [`Identity`].
//! It is the fragment of a URL of the web app, as in `https://chat.example/#message/…`.
//!
//! A link holds only IDs, so it survives renames, and reveals no names to those who can't read the
//! message.

use crate::types::event::Identity;

const PREFIX: &str = "message/";

/// The link to a message.
pub fn format(Identity { room, account, mid }: Identity) -> String {
    format!("{PREFIX}{room}/{account}/{mid}")
}

/// The URL that opens a message in the web app at `web_address`.
pub fn url(web_address: &str, message: Identity) -> String {
    format!("{}/#{}", web_address.trim_end_matches('/'), format(message))
}

/// The message that a link refers to. The link may stand alone or be the fragment of a URL. Returns
/// `None` for any other text.
pub fn parse(link: &str) -> Option<Identity> {
    // Without a `#`, this is the whole text.
    let fragment = link.trim().rsplit('#').next()?;
    let mut ids = fragment.strip_prefix(PREFIX)?.split('/');
    let room = ids.next()?;
    let account = ids.next()?;
    let mid = ids.next()?;
    let message = Identity {
        room: room.parse().ok()?,
        account: account.parse().ok()?,
        mid: mid.parse().ok()?,
    };
    let has_only_three_ids = ids.next().is_none();
    has_only_three_ids.then_some(message)
}

#[cfg(test)]
mod tests {
    use crate::types::id::{AccountId, Mid, RoomId};

    use super::*;

    #[test]
    fn link_is_read_alone_or_in_a_url() {
        let message =
            Identity { room: RoomId::new(1), account: AccountId::new(2), mid: Mid::new(3) };
        let link = format(message);
        // The three IDs differ only in their last digit.
        let id = "00000000-0000-0000-0000-00000000000";
        assert_eq!(link, format!("message/{id}1/{id}2/{id}3"));
        for text in [link.clone(), format!("#{link}"), format!(" https://chat.example/#{link}\n")] {
            assert_eq!(parse(&text), Some(message));
        }
        for text in ["", "message/1/2/3", &link[..link.len() - 1], &format!("{link}/4")] {
            assert_eq!(parse(text), None);
        }
    }
}
