//! `edit`, `delete-message` and `react`, and how commands name a message.

use chatty_client::{Chat, Code, DetailedMessage, Failure, Target, parse_emoji, sanitize};
use chatty_protocol::id::Mid;
use clap::Subcommand;
use serde::Serialize;

use crate::Trouble;
use crate::args::{Answers, mid, room_name};
use crate::commands::run::{CommandContext, require_room, target};
use crate::commands::send::read_text;

#[derive(Debug, Subcommand)]
pub enum MessageCommand {
    /// Edit one of your messages.
    ///
    /// Editing hides the earlier text. To erase it, delete the message.
    Edit {
        #[command(flatten)]
        message: MessageArgs,
        /// The new text, or `-` to read it from standard input. Put `--` before a text that starts with a dash.
        text: String,
    },
    /// Delete a message.
    ///
    /// You can delete your own messages. Moderators can delete anyone's in their room.
    DeleteMessage(MessageArgs),
    /// React to a message with an emoji.
    React {
        #[command(flatten)]
        message: MessageArgs,
        /// An emoji, or its name, such as :thumbsup:.
        #[arg(value_parser = parse_emoji)]
        emoji: String,
        /// Remove your reaction.
        #[arg(long)]
        remove: bool,
        /// Remove everyone's reactions with this emoji, as a moderator.
        #[arg(long, conflicts_with = "remove")]
        clear: bool,
    },
}

/// The arguments that name a message.
#[derive(Debug, clap::Args)]
pub struct MessageArgs {
    /// The room's name, or @NICK for your direct messages with that user.
    #[arg(value_name = "ROOM|@NICK", value_parser = room_name)]
    room: String,
    /// The message ID: `mid` in the output of `history --json`.
    #[arg(value_parser = mid)]
    mid: Mid,
    #[command(flatten)]
    author: AuthorArg,
}

/// Selects among messages that share an ID.
#[derive(Debug, clap::Args)]
pub struct AuthorArg {
    /// The message's author, by name or account ID. Needed only if several authors share the message ID.
    #[arg(long, value_name = "NICK")]
    author: Option<String>,
}

impl AuthorArg {
    pub fn get(&self) -> Option<&str> {
        self.author.as_deref().map(|author| author.strip_prefix('@').unwrap_or(author))
    }
}

/// The confirmation of a change to a message.
#[derive(Serialize)]
struct ChangedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    mid: String,
    author: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    emoji: Option<&'a str>,
}

/// Describes a failed lookup. If the ID is ambiguous, it says how to choose.
pub fn lookup_error(failure: Failure) -> Trouble {
    match failure {
        Failure::Refused(Code::Conflict, reason) => {
            Trouble::Say(format!("{reason}; choose one with --author NICK or --author ACCOUNT"))
        }
        failure => failure.into(),
    }
}

/// Finds the message that a command names.
pub async fn find(
    chat: &Chat,
    conversation: &Target,
    mid: Mid,
    author: &AuthorArg,
) -> Result<DetailedMessage, Trouble> {
    if let Target::Room(room) = conversation {
        require_room(chat, room).await?;
    }
    chat.find_message(conversation, mid, author.get()).await.map_err(lookup_error)
}

impl MessageArgs {
    pub fn conversation(&self) -> Result<Target, Trouble> {
        target(&self.room)
    }

    pub async fn find_in(
        &self,
        chat: &Chat,
        conversation: &Target,
    ) -> Result<DetailedMessage, Trouble> {
        find(chat, conversation, self.mid, &self.author).await
    }

    async fn find<'a>(
        &self,
        context: &'a CommandContext,
    ) -> Result<(&'a Chat, DetailedMessage), Trouble> {
        let conversation = self.conversation()?;
        let chat = context.connect(Answers::Anywhere).await?;
        Ok((chat, self.find_in(chat, &conversation).await?))
    }
}

pub async fn run(context: &CommandContext, command: &MessageCommand) -> Result<(), Trouble> {
    let (message, kind, emoji, done) = match command {
        MessageCommand::Edit { message, text } => {
            let text = read_text(text).await?;
            let (chat, message) = message.find(context).await?;
            chat.edit(message.id(), &text).await?;
            (message, "edited", None, "edited".to_owned())
        }
        MessageCommand::DeleteMessage(message) => {
            let (chat, message) = message.find(context).await?;
            chat.delete_message(message.id()).await?;
            (message, "message-deleted", None, "deleted".to_owned())
        }
        MessageCommand::React { message, emoji, clear: true, .. } => {
            let (chat, message) = message.find(context).await?;
            chat.clear_reaction(message.id(), emoji).await?;
            (
                message,
                "reaction-removed",
                Some(emoji.as_str()),
                format!("removed every {emoji} from"),
            )
        }
        MessageCommand::React { message, emoji, remove: false, .. } => {
            let (chat, message) = message.find(context).await?;
            chat.react(message.id(), emoji).await?;
            (message, "reacted", Some(emoji.as_str()), format!("reacted with {emoji} to"))
        }
        MessageCommand::React { message, emoji, remove: true, .. } => {
            let (chat, message) = message.find(context).await?;
            chat.remove_reaction(message.id(), emoji).await?;
            let done = format!("removed your {emoji} from");
            (message, "reaction-removed", Some(emoji.as_str()), done)
        }
    };

    let mid = message.mid.to_string();
    let author = message.account.to_string();
    context.out.print(&ChangedObject { kind, room: &message.room, mid, author, emoji }, |_| {
        let author = chatty_view::author_label(message.account, &message.nick);
        sanitize::one_line(&format!("{done} {author}'s message in {}", message.room))
    })
}
