//! The texts of the alerts in which a server says that other alerts may be lost.
//!
//! An alert stores only English. Clients recognise these texts by that, with [`find`], so they must
//! not be reworded.

use super::translatable::{Arg, Text};
use crate::text;

/// The texts for one cause of a loss.
pub(crate) struct LossTexts {
    /// What happened. Pushes show this, so its code starts with `push-`.
    pub(crate) title: Text,
    /// What to do about it.
    pub(crate) advice: Text,
}

pub(crate) fn too_large() -> LossTexts {
    let title = text!("push-loss-too-large", "Alerts may be lost: a request was too large");
    let advice = text!(
        "loss-advice-too-large",
        "Check your monitoring system for firing alerts. Make it send fewer alerts in one \
         request, for example with max_alerts in Alertmanager."
    );
    LossTexts { title, advice }
}

pub(crate) fn invalid() -> LossTexts {
    let title = text!("push-loss-invalid", "Alerts may be lost: a request could not be understood");
    let advice = text!(
        "loss-advice-invalid",
        "Check your monitoring system for firing alerts, and check the format of what it \
         sends to this webhook. It must use POST."
    );
    LossTexts { title, advice }
}

pub(crate) fn timed_out() -> LossTexts {
    let title =
        text!("push-loss-timed-out", "Alerts may be lost: a request did not arrive in time");
    let advice = text!(
        "loss-advice-timed-out",
        "Check your monitoring system for firing alerts, and check its network connection to \
         this chat."
    );
    LossTexts { title, advice }
}

pub(crate) fn too_fast() -> LossTexts {
    let title = text!("push-loss-too-fast", "Alerts may be lost: too many arrived at once");
    let advice = text!(
        "loss-advice-too-fast",
        "Some alerts were refused, and only appear here if they are sent again. Check your \
         monitoring system for firing alerts, and make it send fewer."
    );
    LossTexts { title, advice }
}

pub(crate) fn too_many_open() -> LossTexts {
    let title = text!("push-loss-too-many-open", "Some alerts may not page: too many are open");
    let advice = text!(
        "loss-advice-too-many-open",
        "The alerts are all in this room, but some only page once others have ended. \
         Acknowledge or resolve the open alerts."
    );
    LossTexts { title, advice }
}

pub(crate) fn stalled() -> LossTexts {
    let title = text!("push-loss-stalled", "Alerts may be lost: a server was frozen");
    let advice = text!(
        "loss-advice-stalled",
        "A firing alert waited for that server, and was refused because it may be out of date. \
         Check your monitoring system for firing alerts."
    );
    LossTexts { title, advice }
}

pub(crate) fn unwritable() -> LossTexts {
    let title = text!("push-loss-unwritable", "Alerts may be lost: a server could not store them");
    let advice = text!(
        "loss-advice-unwritable",
        "A server refused an alert or its resolution, for example because its disk was full or \
         slow, or its clock was off. Compare this room's alerts with your monitoring system."
    );
    LossTexts { title, advice }
}

/// The translatable form of the title or advice with this English, or `None` for any other text.
pub fn find(english: &str) -> Option<Text> {
    let all =
        [too_large(), invalid(), timed_out(), too_fast(), too_many_open(), stalled(), unwritable()];
    all.into_iter().flat_map(|texts| [texts.title, texts.advice]).find(|text| *text == english)
}

/// Any alert's title as an argument of a text. Only those from this module get translated.
pub fn title_arg(title: &str) -> Arg {
    find(title).map_or_else(|| Arg::String(title.to_owned()), Arg::Text)
}
