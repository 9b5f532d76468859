//! Links to messages: `message/ROOM/AUTHOR/MID`, as the fragment of the web app's URL.
//!
//! A link holds only IDs, so it survives renames, and reveals no names to those who can't read the message.

use crate::types::event::Identity;

const PREFIX: &str = "message/";

/// The link to a message.
pub fn format(Identity { room, account, mid }: Identity) -> String {
    format!("{PREFIX}{room}/{account}/{mid}")
}

/// The URL of a message in the web app at this address.
pub fn url(web_address: &str, message: Identity) -> String {
    format!("{}/#{}", web_address.trim_end_matches('/'), format(message))
}

/// The message of a link, or of a URL with one as its fragment.
pub fn parse(link: &str) -> Option<Identity> {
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
    ids.next().is_none().then_some(message)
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
