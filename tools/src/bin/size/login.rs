//! Times a login with a password, and a reconnection with the token that the login has stored.

use std::path::Path;
use std::time::Instant;

use chatty_client::{Chat, Cluster, Start};
use chatty_core::chat::features::timeline::conversations::FollowAccount;
use chatty_core::types::secret::Secret;

use crate::{Outcome, PASSWORD, options};

/// Prints both times. They are taken at different servers, so that the first does not fill the
/// caches for the second.
pub async fn measure(cluster: &Cluster, folder: &Path, nick: &str) -> Outcome {
    let at_first_server = options(folder, nick, Start::Only("s1".into()));
    let began = Instant::now();
    let (chat, _) = Chat::log_in(cluster, at_first_server, nick, Secret::new(PASSWORD)).await?;
    let password_ms = ms_until_room_list(&chat, began).await?;
    chat.leave_cluster().await;

    let at_second_server = options(folder, nick, Start::Only("s2".into()));
    let began = Instant::now();
    let (chat, _) = Chat::start(cluster, at_second_server).await?;
    let token_ms = ms_until_room_list(&chat, began).await?;
    chat.leave_cluster().await;

    println!("{}", serde_json::json!({ "password": password_ms, "token": token_ms }));
    Ok(())
}

/// Waits until a new session has its room list, and returns the milliseconds since `began`.
async fn ms_until_room_list(chat: &Chat, began: Instant) -> Outcome<f64> {
    chat.attached().await?;

    // This is how the web app and the terminal get their list. The answer follows its last room.
    chat.request_feature(FollowAccount {}).await?;
    Ok(began.elapsed().as_secs_f64() * 1000.0)
}
