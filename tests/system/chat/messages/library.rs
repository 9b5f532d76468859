//! What a bot can do and sees through the library.

use chatty_client::{
    Activity, Chat, Cluster, DetailedMessage, Direct, Event, Events, IdentityAt, MessageAction,
    Options, Target,
};
use chatty_tests::{LONG, TestCluster};

use super::ROOM;

async fn join(cluster: &TestCluster, nick: &str) -> (Chat, Events) {
    let servers = Cluster::open(cluster.dir().to_str().unwrap()).unwrap();
    let nick = Some(nick.into());
    let identity = IdentityAt::Nowhere;
    let options = Options { nick, identity, direct: Direct::Take, ..Options::default() };
    let (chat, events) = Chat::connect(&servers, options).await.unwrap();
    chat.join(ROOM, 0).await.unwrap();
    (chat, events)
}

/// The next activity that `pick` accepts.
async fn next<T>(events: &mut Events, pick: impl Fn(Activity) -> Option<T>) -> T {
    loop {
        let activity = tokio::time::timeout(LONG, events.next_activity()).await;
        if let Some(picked) = pick(activity.unwrap().unwrap()) {
            return picked;
        }
    }
}

fn message(activity: Activity) -> Option<DetailedMessage> {
    match activity {
        Activity::Message(message) => Some(message),
        _ => None,
    }
}

fn describe(activity: Activity) -> Option<String> {
    match activity {
        Activity::Message(message) => Some(message.text.clone()),
        Activity::Typing(typing) => Some(format!("{} is typing", typing.nick)),
        Activity::Changed(change) => Some(match change.update.cause?.action {
            MessageAction::Edited => format!("edit: {}", change.update.annotations.edit?.text),
            MessageAction::Reacted { emoji, .. } => emoji,
            action => format!("{action:?}"),
        }),
        _ => None,
    }
}

#[tokio::test]
async fn changes_arrive_in_order_with_messages_and_events_skip_them() {
    let cluster = TestCluster::up(1);
    let (ann, mut anns) = join(&cluster, "ann").await;
    let (_bob, mut bobs) = join(&cluster, "bob").await;
    let (_old, mut olds) = join(&cluster, "old").await;
    let room = Target::Room(ROOM.into());

    ann.start_typing(&room).await.unwrap();
    ann.send(ROOM, "tee").await.unwrap();
    let first = next(&mut anns, message).await;
    ann.edit(first.id(), "tea").await.unwrap();
    ann.reply(&first, "now").await.unwrap();
    ann.react(first.id(), ":tea:").await.unwrap();
    let current = ann.messages(&room, &[first.id().into()]).await.unwrap().remove(0);
    assert_eq!((&*current.text, current.replies, current.reactions.len()), ("tea", 1, 1));
    ann.delete_message(first.id()).await.unwrap();
    assert_eq!(ann.messages(&room, &[first.id().into()]).await.unwrap(), []);
    ann.send(ROOM, "end").await.unwrap();

    for wanted in ["ann is typing", "tee", "edit: tea", "now", "🍵", "Deleted", "end"] {
        assert_eq!(next(&mut bobs, describe).await, wanted);
    }
    let mut texts = Vec::new();
    while texts.len() < 3 {
        let event = tokio::time::timeout(LONG, olds.next()).await.unwrap().unwrap();
        if let Event::Message(message) = event {
            texts.push(message.text);
        }
    }
    assert_eq!(texts, ["tee", "now", "end"]);
}

#[tokio::test]
async fn reply_to_a_direct_message_goes_to_the_other_user_after_a_rename() {
    let cluster = TestCluster::up(1);
    let (ann, mut anns) = join(&cluster, "ann").await;
    let (bob, mut bobs) = join(&cluster, "bob").await;
    ann.dm("bob", "tea?").await.unwrap();
    let sent = next(&mut anns, message).await;
    let received = next(&mut bobs, message).await;
    bob.nick("rob").await.unwrap();

    ann.reply(&sent, "or coffee?").await.unwrap();
    bob.reply(&received, "tea").await.unwrap();
    let thread = bob.thread(&received.conversation, received.thread_root(), 10).await.unwrap();
    let texts: Vec<_> = thread.messages.iter().map(|message| message.text.as_str()).collect();
    assert_eq!(texts, ["tea?", "or coffee?", "tea"]);
}
