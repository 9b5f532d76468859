//! Turns an [`Email`] from the core into a message for SMTP: its headers, and its text in the
//! recipient's language. The text is a list of [`Block`]s, which [`page`] renders.

use chatty_core::chat::email::{Email, EmailContent, MissedMessage};
use chatty_core::types::message_link;
use chatty_core::types::secret::Secret;
use lettre::message::header::{HeaderName, HeaderValue};
use lettre::message::{Mailbox, MessageBuilder, MultiPart};
use lettre::{Address, Message};

use super::page::{self, Block, one_line};
use super::smtp::SmtpError;
use crate::texts::Texts;

fn header(name: &'static str, value: String) -> HeaderValue {
    HeaderValue::new(HeaderName::new_from_ascii_str(name), value)
}

fn unwritable(error: impl ToString) -> SmtpError {
    SmtpError::Unwritable(error.to_string())
}

/// Starts a message with the headers that all emails have. `chat` becomes the name of the sender.
fn envelope(from: &Address, chat: &str, to: &str, id: u128) -> Result<MessageBuilder, SmtpError> {
    Ok(Message::builder()
        .from(Mailbox::new(Some(one_line(chat)), from.clone()))
        .to(Mailbox::new(None, to.parse().map_err(unwritable)?))
        .message_id(Some(format!("<{id:032x}@{}>", from.domain())))
        // This header stops automatic replies (RFC 3834).
        .raw_header(header("Auto-Submitted", "auto-generated".into())))
}

/// Adds the subject, and the body as both plain text and HTML.
fn finish(
    builder: MessageBuilder,
    texts: Texts,
    subject: &str,
    blocks: &[Block],
) -> Result<Message, SmtpError> {
    let subject = one_line(subject);
    let html = page::to_html(texts.language, &subject, blocks);
    let parts = MultiPart::alternative_plain_html(page::to_plain(blocks), html);
    builder.subject(subject).multipart(parts).map_err(unwritable)
}

pub(crate) fn test_message(from: &Address, to: &str, id: u128) -> Result<Message, SmtpError> {
    let body = Block::Paragraph("If you can read this, your chat can send email.".into());
    finish(envelope(from, "chatty", to, id)?, Texts::of("en"), "A test from chatty", &[body])
}

pub(super) fn message(email: &Email, from: &Address) -> Result<Message, SmtpError> {
    let texts = Texts::of(&email.language);
    let web = email.web_address.trim_end_matches('/');
    // A chat without a name goes by the host of its web app.
    let chat = email.chat_name.as_deref().or(web.rsplit('/').next()).unwrap_or_default();
    let mut builder = envelope(from, chat, &email.to, email.message_id)?;

    // Every text gets the same placeholders, and uses those that it needs.
    let text = |id, name: &str| texts.get(id, &[("chat", chat), ("name", name), ("inviter", name)]);
    let link = |kind: &str, secret: &Secret| format!("{web}/#{kind}/{}", secret.reveal());
    // Most emails are a paragraph, a button and a footer. The array has the IDs of their texts.
    let with_button = |[subject, body, button, footer]: [&'static str; 4], name: &str, link| {
        let blocks = vec![
            Block::Paragraph(text(body, name)),
            Block::Button(text(button, name), link),
            Block::Footer(text(footer, name), None),
        ];
        (text(subject, name), blocks)
    };

    let (subject, blocks) = match &email.content {
        EmailContent::Confirmation { name, secret } => with_button(
            ["mail-confirm-subject", "mail-confirm-body", "mail-confirm-button", "mail-unexpected"],
            name,
            link("confirm-email", secret),
        ),
        EmailContent::AddressChanged { name } => with_button(
            ["mail-changed-subject", "mail-changed-body", "mail-open", "mail-changed-footer"],
            name,
            format!("{web}/"),
        ),
        EmailContent::Reset { name, secret } => with_button(
            ["mail-reset-subject", "mail-reset-body", "mail-reset-button", "mail-unexpected"],
            name,
            link("reset", secret),
        ),
        EmailContent::Invitation { inviter, secret } => with_button(
            [
                "mail-invitation-subject",
                "mail-invitation-body",
                "mail-invitation-button",
                "mail-unexpected",
            ],
            inviter,
            link("join", secret),
        ),
        EmailContent::Missed { messages, unlisted, unsubscribe } => {
            // These headers let a mail client unsubscribe with one click (RFC 8058).
            let one_click = format!("<{web}/email/unsubscribe/{}>", unsubscribe.reveal());
            builder = builder
                .raw_header(header("List-Unsubscribe", one_click))
                .raw_header(header("List-Unsubscribe-Post", "List-Unsubscribe=One-Click".into()));

            let mut blocks: Vec<_> =
                messages.iter().map(|message| missed(texts, web, message)).collect();
            let more = texts.get("mail-missed-more", &[("count", &unlisted.to_string())]);
            if *unlisted > 0 {
                blocks.push(Block::Paragraph(more));
            }
            blocks.extend([
                Block::Button(text("mail-open", ""), format!("{web}/")),
                Block::Footer(text("mail-unsubscribe", ""), Some(link("unsubscribe", unsubscribe))),
            ]);
            (text("mail-missed-subject", ""), blocks)
        }
        _ => return Err(unwritable("its kind is unknown")),
    };
    finish(builder, texts, &subject, &blocks)
}

/// The block for one missed mention or direct message.
fn missed(texts: Texts, web: &str, missed: &MissedMessage) -> Block {
    let author = texts.translate(&missed.author_label);
    let heading = match &missed.room {
        Some(room) => texts.get("mail-missed-mention", &[("author", &author), ("room", room)]),
        None => texts.get("mail-missed-direct", &[("author", &author)]),
    };
    let text = missed.summary.as_ref().map(|summary| texts.translate(summary));
    Block::Message(heading, text, message_link::url(web, missed.message))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_text_add_no_headers_or_markup() {
        let hostile = "é\"\r\nBcc: eve@example.org\r\n\r\n<img src=x>";
        let builder = envelope(&"chat@example.org".parse().unwrap(), hostile, "ann@example.org", 1);
        let blocks =
            [Block::Message(hostile.into(), Some(hostile.into()), "https://chat.example/".into())];
        let message = finish(builder.unwrap(), Texts::of("en"), hostile, &blocks).unwrap();
        assert!(message.formatted().is_ascii());
        assert!(
            !message
                .headers()
                .to_string()
                .lines()
                .any(|line| line.is_empty() || line.starts_with("Bcc"))
        );
        assert_eq!(message.envelope().to().len(), 1);
        assert!(!page::to_html("en", hostile, &blocks).contains("<img"));
    }
}
