//! Requests that are answered with updates: see [`FeatureUpdate`].

use chatty_protocol::client::Failure;
use chatty_protocol::features::{Feature, FeatureUpdate};
use tokio::sync::oneshot;

use super::Chat;
use super::task::Call;
use crate::driver::Driver;

impl Chat {
    /// Sends a feature request and returns the updates that arrived before it completed.
    pub(super) async fn query_updates<F, T>(&self, feature: F) -> Result<Vec<T>, Failure>
    where
        F: Feature + Send + 'static,
        T: FeatureUpdate + Send + 'static,
    {
        self.query_matching(feature, |_| true).await
    }

    /// Like [`Self::query_updates`], but leaves the updates that don't match to concurrent requests.
    pub(super) async fn query_matching<F, T>(
        &self,
        feature: F,
        matches: impl Fn(&T) -> bool + Send + 'static,
    ) -> Result<Vec<T>, Failure>
    where
        F: Feature + Send + 'static,
        T: FeatureUpdate + Send + 'static,
    {
        let (reply, answer) = oneshot::channel();
        let ticket = self.ticket();
        let request = Box::new(move |driver: &mut Driver| driver.ask(ticket, &feature));
        let done = Box::new(move |driver: &mut Driver, failure: Option<Failure>| {
            let updates = driver.take_matching(matches);
            // The caller may have given up.
            let _ = reply.send(failure.map_or(Ok(updates), Err));
        });
        self.calls.send(Call::Query { ticket, request, done }).await.map_err(|_| Failure::Ended)?;
        answer.await.unwrap_or(Err(Failure::Ended))
    }
}
