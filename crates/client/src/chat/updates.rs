//! Requests that are answered with data. A request's declaration says which type that is: see [`Query`].

use std::sync::Arc;

use chatty_protocol::client::{Answer, ClientRequest, Failure};
use chatty_protocol::features::{AlsoAnsweredBy, FeatureUpdate, Query, Response};
use tokio::sync::oneshot;

use super::task::Call;
use super::{Chat, unexpected_answer};
use crate::driver::Driver;

impl Chat {
    /// Sends a request and returns its response. After a failover both servers may have answered, and the last counts.
    pub(super) async fn query<R>(&self, request: R) -> Result<R::Response, Failure>
    where
        R: Query<Response: Send> + Send + Sync + 'static,
    {
        self.query_all(request).await?.pop().ok_or_else(unexpected_answer)
    }

    /// Like [`Self::query`], for a response that may come in several parts, or not at all.
    pub(super) async fn query_all<R>(&self, request: R) -> Result<Vec<R::Response>, Failure>
    where
        R: Query<Response: Send> + Send + Sync + 'static,
    {
        self.collect(request, R::is_answered_by).await
    }

    /// Sends a request, and returns one of the updates that may accompany its response.
    pub(super) async fn query_extra<R, T>(&self, request: R) -> Result<Option<T>, Failure>
    where
        R: AlsoAnsweredBy<T> + Send + Sync + 'static,
        T: FeatureUpdate + Send + 'static,
    {
        Ok(self.collect(request, |_, _| true).await?.pop())
    }

    /// Like [`Self::query`], for a request that doesn't contain what tells its response from others.
    pub(super) async fn query_matching<R>(
        &self,
        request: R,
        is_ours: impl Fn(&R::Response) -> bool + Send + 'static,
    ) -> Result<R::Response, Failure>
    where
        R: Query<Response: Send> + Send + Sync + 'static,
    {
        let mut responses = self.collect(request, move |_, response| is_ours(response)).await?;
        responses.pop().ok_or_else(unexpected_answer)
    }

    /// Sends a request of the first release. These are variants of one type, so the caller names the response.
    pub(super) async fn query_legacy<T: Response>(
        &self,
        request: ClientRequest,
    ) -> Result<T, Failure> {
        self.request(request).await?.into_response().ok_or_else(unexpected_answer)
    }

    /// Returns what has arrived for a request when it completes. Other updates are left to concurrent requests.
    async fn collect<R, T>(
        &self,
        request: R,
        is_ours: impl Fn(&R, &T) -> bool + Send + 'static,
    ) -> Result<Vec<T>, Failure>
    where
        R: Query + Send + Sync + 'static,
        T: Response + Send + 'static,
    {
        let (reply, responses) = oneshot::channel();
        let ticket = self.ticket();
        let sent = Arc::new(request);
        let awaited = Arc::clone(&sent);

        let request = Box::new(move |driver: &mut Driver| driver.ask(ticket, &*sent));
        let done = Box::new(move |driver: &mut Driver, outcome: Result<Answer, Failure>| {
            let mut found = driver.take_matching(|response| is_ours(&awaited, response));
            let outcome = outcome.map(|answer| {
                found.extend(answer.into_response());
                found
            });
            // The caller may have given up.
            let _ = reply.send(outcome);
        });

        self.calls.send(Call::Query { ticket, request, done }).await.map_err(|_| Failure::Ended)?;
        responses.await.unwrap_or(Err(Failure::Ended))
    }
}
