//! The table of the HTTP API's routes. The parent module dispatches requests by this table, and
//! `openapi` generates the API's description from it.
//!
//! Each entry has a method, a path under `/api/v1`, and a handler, whose signature gives the
//! schemas of the query, the body and the response. `named` adds the route's ID and summary for the
//! description, and `with_header` lists a request header that the handler reads.
//!
//! In a path, `{room}` is a room's name, or `@` and a user for a direct conversation. `{mid}` is a
//! message's ID.

use std::sync::LazyLock;

use hyper::Method;

use super::parameters::{IDEMPOTENCY_KEY, LAST_EVENT_ID};
use super::route::Route;
use super::{activity, events, files, history, messages, plans, polls, rooms, user_groups, users};

pub(super) static ROUTES: LazyLock<Vec<Route>> = LazyLock::new(|| {
    const MEMBERSHIP: &str = "/rooms/{room}/membership";
    const MESSAGES: &str = "/rooms/{room}/messages";
    const MESSAGE: &str = "/rooms/{room}/messages/{mid}";
    const REACTION: &str = "/rooms/{room}/messages/{mid}/reactions/{emoji}";
    const REMINDER: &str = "/rooms/{room}/messages/{mid}/reminder";
    const VOTES: &str = "/rooms/{room}/messages/{mid}/votes";

    vec![
        // Accounts and profiles.
        Route::new(Method::GET, "/me", rooms::me).named("getMe", "Get the token's account"),
        Route::new(Method::PATCH, "/me/profile", users::update)
            .named("updateProfile", "Change your profile"),
        Route::new(Method::PUT, "/me/photo", users::set_photo).named("setPhoto", "Set your photo"),
        Route::new(Method::DELETE, "/me/photo", users::remove_photo)
            .named("removePhoto", "Remove your photo"),
        Route::new(Method::GET, "/users", users::list).named("listUsers", "List or search people"),
        Route::new(Method::GET, "/users/{user}", users::get).named("getUser", "Get a profile"),
        Route::new(Method::GET, "/users/{user}/photo", users::photo)
            .named("getPhoto", "Download a user's photo"),
        // Conversations and their members.
        Route::new(Method::GET, "/rooms", rooms::list).named("listRooms", "List the rooms"),
        Route::new(Method::GET, "/dms", rooms::direct_conversations)
            .named("listDirectConversations", "List your direct conversations"),
        Route::new(Method::PUT, MEMBERSHIP, rooms::join).named("joinRoom", "Join a room"),
        Route::new(Method::DELETE, MEMBERSHIP, rooms::leave).named("leaveRoom", "Leave a room"),
        Route::new(Method::GET, "/rooms/{room}/members", rooms::members)
            .named("listMembers", "List a room's members"),
        // Messages.
        Route::new(Method::GET, MESSAGES, history::page)
            .named("listMessages", "Read a page of history"),
        Route::new(Method::POST, MESSAGES, messages::send)
            .named("sendMessage", "Send a message or a reply")
            .with_header(&IDEMPOTENCY_KEY),
        Route::new(Method::GET, MESSAGE, history::message).named("getMessage", "Get a message"),
        Route::new(Method::PATCH, MESSAGE, messages::edit)
            .named("editMessage", "Edit one of your messages"),
        Route::new(Method::DELETE, MESSAGE, messages::delete)
            .named("deleteMessage", "Delete a message"),
        Route::new(Method::GET, "/rooms/{room}/messages/{mid}/replies", history::replies)
            .named("listReplies", "Read the replies in a message's thread"),
        Route::new(Method::PUT, REACTION, messages::add_reaction)
            .named("addReaction", "React to a message"),
        Route::new(Method::DELETE, REACTION, messages::remove_reaction)
            .named("removeReaction", "Remove your reaction"),
        Route::new(
            Method::DELETE,
            "/rooms/{room}/messages/{mid}/preview",
            messages::remove_preview,
        )
        .named("removePreview", "Remove the link preview from your message"),
        Route::new(Method::POST, "/rooms/{room}/messages/{mid}/forward", messages::forward)
            .named("forwardMessage", "Send a link to a message, with a comment")
            .with_header(&IDEMPOTENCY_KEY),
        // Polls.
        Route::new(Method::POST, "/rooms/{room}/polls", polls::create)
            .named("createPoll", "Send a poll")
            .with_header(&IDEMPOTENCY_KEY),
        Route::new(Method::GET, VOTES, polls::voters)
            .named("listVoters", "List who chose each option of a poll"),
        Route::new(Method::PUT, VOTES, polls::vote).named("vote", "Replace your vote"),
        Route::new(Method::PUT, "/rooms/{room}/messages/{mid}/closed", polls::close)
            .named("closePoll", "Close a poll"),
        // Scheduled messages and reminders.
        Route::new(Method::POST, "/rooms/{room}/scheduled", plans::schedule)
            .named("scheduleMessage", "Have a message sent later")
            .with_header(&IDEMPOTENCY_KEY),
        Route::new(Method::GET, "/scheduled", plans::list_scheduled)
            .named("listScheduled", "List your messages that wait or have failed"),
        Route::new(Method::DELETE, "/scheduled/{mid}", plans::cancel)
            .named("cancelScheduled", "Cancel a scheduled message"),
        Route::new(Method::GET, "/reminders", plans::list_reminders)
            .named("listReminders", "List your reminders"),
        Route::new(Method::PUT, REMINDER, plans::set_reminder)
            .named("setReminder", "Be reminded of a message"),
        Route::new(Method::DELETE, REMINDER, plans::end_reminder)
            .named("endReminder", "Cancel a reminder, or mark it as done"),
        // User groups.
        Route::new(Method::GET, "/user-groups", user_groups::list)
            .named("listUserGroups", "List the user groups"),
        Route::new(Method::PUT, "/user-groups/{group}/members", user_groups::set_members)
            .named("setUserGroupMembers", "Replace the members of a group that you can edit"),
        // Files.
        Route::new(Method::POST, "/rooms/{room}/files", files::upload)
            .named("uploadFile", "Send a file")
            .with_header(&IDEMPOTENCY_KEY),
        Route::new(Method::GET, "/rooms/{room}/messages/{mid}/file", files::download)
            .named("downloadFile", "Download a message's file"),
        // Search, activity and live events.
        Route::new(Method::GET, "/search", history::search).named("search", "Search messages"),
        Route::new(Method::GET, "/activity", activity::list)
            .named("listActivity", "List your mentions, followed threads or saved messages"),
        Route::new(Method::PUT, "/activity/read", activity::mark_all_read)
            .named("markActivityRead", "Mark all your mentions and threads as read"),
        Route::new(Method::PUT, "/rooms/{room}/messages/{mid}/read", activity::mark_read)
            .named("markMessageRead", "Mark a mention, or a thread up to a reply, as read"),
        Route::new(Method::GET, "/events", events::stream)
            .named("streamEvents", "Follow your rooms and direct conversations")
            .with_header(&LAST_EVENT_ID),
    ]
});
