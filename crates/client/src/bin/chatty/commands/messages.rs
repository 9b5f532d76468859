//! The commands that change an existing message: `edit`, `delete-message` and `react`. This file
//! also has the arguments and the lookup with which other commands find a message.
//!
//! A user names a message by its conversation and its ID (mid). Clients generate those IDs, so
//! messages of different authors can share one. `--author` then selects among them.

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
    /// The author's name or account ID, without a leading `@`, or `None` if `--author` is absent.
    pub fn get(&self) -> Option<&str> {
        self.author.as_deref().map(|author| author.strip_prefix('@').unwrap_or(author))
    }
}

/// The result of a change to a message, as `--json` prints it.
#[derive(Serialize)]
struct ChangedObject<'a> {
    #[serde(rename = "type")]
    kind: &'static str,
    room: &'a str,
    mid: String,
    /// The account ID of the message's author.
    author: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    emoji: Option<&'a str>,
}

/// Turns a failed lookup of a message into an error for the user. A conflict means that several
/// messages have the ID, so the error then says how to choose.
pub fn lookup_error(failure: Failure) -> Trouble {
    match failure {
        Failure::Refused(Code::Conflict, reason) => {
            Trouble::Say(format!("{reason}; choose one with --author NICK or --author ACCOUNT"))
        }
        failure => failure.into(),
    }
}

/// Finds the message with this ID and author in a conversation.
pub async fn find(
    chat: &Chat,
    conversation: &Target,
    mid: Mid,
    author: &AuthorArg,
) -> Result<DetailedMessage, Trouble> {
    if let Target::Room(room) = conversation {
        // For a missing room, this gives an error that suggests a similar name.
        require_room(chat, room).await?;
    }
    chat.find_message(conversation, mid, author.get()).await.map_err(lookup_error)
}

impl MessageArgs {
    /// Parses the room or direct conversation that the arguments name. This needs no session.
    pub fn conversation(&self) -> Result<Target, Trouble> {
        target(&self.room)
    }

    /// Finds the named message. `conversation` is the result of [`Self::conversation`].
    pub async fn find_in(
        &self,
        chat: &Chat,
        conversation: &Target,
    ) -> Result<DetailedMessage, Trouble> {
        find(chat, conversation, self.mid, &self.author).await
    }

    /// Connects, and returns the session and the named message.
    async fn connect_and_find<'a>(
        &self,
        context: &'a CommandContext,
    ) -> Result<(&'a Chat, DetailedMessage), Trouble> {
        let conversation = self.conversation()?;
        let chat = context.connect(Answers::Anywhere).await?;
        Ok((chat, self.find_in(chat, &conversation).await?))
    }
}

/// Changes a message, and prints a confirmation.
pub async fn run(context: &CommandContext, command: &MessageCommand) -> Result<(), Trouble> {
    match command {
        MessageCommand::Edit { message: message_args, text } => {
            // The text `-` stands for standard input.
            let text = read_text(text).await?;
            let (chat, message) = message_args.connect_and_find(context).await?;
            chat.edit(message.id(), &text).await?;
            let change = Change { kind: "edited", emoji: None, phrase: "edited" };
            change.print(context, &message)
        }
        MessageCommand::DeleteMessage(message_args) => {
            let (chat, message) = message_args.connect_and_find(context).await?;
            chat.delete_message(message.id()).await?;
            let change = Change { kind: "message-deleted", emoji: None, phrase: "deleted" };
            change.print(context, &message)
        }
        MessageCommand::React { message: message_args, emoji, remove, clear } => {
            let (chat, message) = message_args.connect_and_find(context).await?;

            // These only decide the wording. A removal is sent even if there are none, because the
            // server may have received a reaction since the message was read.
            let mut reactions = message.reactions.iter().filter(|reaction| {
                parse_emoji(&reaction.emoji).as_ref().unwrap_or(&reaction.emoji) == emoji
            });
            let (kind, phrase) = if *clear {
                chat.clear_reaction(message.id(), emoji).await?;
                let phrase = if reactions.next().is_some() {
                    format!("removed every {emoji} from")
                } else {
                    format!("found no {emoji} on")
                };
                ("reaction-removed", phrase)
            } else if *remove {
                chat.remove_reaction(message.id(), emoji).await?;
                let me = chat.state().account;
                let had_reacted =
                    reactions.any(|reaction| me.is_some_and(|me| reaction.includes(me)));
                let phrase = if had_reacted {
                    format!("removed your {emoji} from")
                } else {
                    format!("found no {emoji} of yours on")
                };
                ("reaction-removed", phrase)
            } else {
                chat.react(message.id(), emoji).await?;
                ("reacted", format!("reacted with {emoji} to"))
            };
            let change = Change { kind, emoji: Some(emoji.as_str()), phrase: &phrase };
            change.print(context, &message)
        }
    }
}

/// What a command has done to a message.
struct Change<'a> {
    /// The value of `type` in the JSON.
    kind: &'static str,
    /// The emoji of a reaction that was added or removed.
    emoji: Option<&'a str>,
    /// The start of the confirmation, such as "edited" in "edited ann's message in lobby".
    phrase: &'a str,
}

impl Change<'_> {
    /// Prints the confirmation that `message` was changed.
    fn print(&self, context: &CommandContext, message: &DetailedMessage) -> Result<(), Trouble> {
        let object = ChangedObject {
            kind: self.kind,
            room: &message.room,
            mid: message.mid.to_string(),
            author: message.account.to_string(),
            emoji: self.emoji,
        };
        context.out.print(&object, |_| {
            let author = chatty_view::author_label(message.account, &message.nick);
            sanitize::one_line(&format!("{} {author}'s message in {}", self.phrase, message.room))
        })
    }
}
