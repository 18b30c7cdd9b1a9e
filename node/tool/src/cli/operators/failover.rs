//! Failover between admin listeners.
//!
//! Owns: when a request moves to the next listener.
//! Must not know: what is requested.
//! Invariants: only a read is ever in flight at two listeners, and only if the first also fails its liveness check, so a slow
//! query does not run twice.

use super::{AdminArgs, CliError, LIMIT, Said, ask, none_answers};
use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use http::Method;
use messenger_client::{Call, Connection, ServerUrl};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long a read waits before each check of the listener's liveness, and how long that check may take.
const PATIENCE: Duration = Duration::from_millis(400);

/// Tries the listeners in order, and returns the first response.
pub(super) async fn first_response(args: &AdminArgs, call: &Call) -> Result<Said, CliError> {
    let (mut remaining, mut in_flight, mut failures) = (args.urls()?.into_iter(), FuturesUnordered::new(), Vec::new());
    loop {
        let mut watched = None;
        if let Some(admin) = remaining.next() {
            let (admin, call) = args.to(&admin, call)?;
            watched = (call.method == Method::GET && !remaining.as_slice().is_empty()).then(|| admin.clone());
            in_flight.push(async move { ask(&admin, &call).await });
        }
        tokio::select! {
            biased;
            result = in_flight.next() => match result {
                None => return Err(none_answers(&failures)),
                Some(Err(CliError::Unreachable(why))) => failures.push(why),
                // Another node would return the same error.
                Some(result) => return result,
            },
            () = unresponsive(watched) => {}
        }
    }
}

/// Resolves when the listener stops responding. A paused process still accepts connections.
async fn unresponsive(admin: Option<ServerUrl>) {
    let Some(admin) = admin else { return std::future::pending().await };
    loop {
        sleep(PATIENCE).await;
        let check = async { Connection::open(&admin, LIMIT).await?.exchange(&Call::new(Method::GET, "/livez")).await };
        if !matches!(timeout(PATIENCE, check).await, Ok(Ok(_))) {
            return;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::{Args, FromArgMatches};
    use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
    use tokio::net::TcpListener;

    #[tokio::test]
    async fn a_read_does_not_wait_for_a_paused_listener() {
        let paused = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let healthy = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let urls = format!("http://{},http://{}", paused.local_addr().unwrap(), healthy.local_addr().unwrap());
        tokio::spawn(async move {
            let mut lines = BufReader::new(healthy.accept().await.unwrap().0).lines();
            while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
            lines.get_mut().write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}").await.unwrap();
        });
        let matches = AdminArgs::augment_args(clap::Command::new("test")).get_matches_from(["test", "--admin", &urls]);
        let (args, call) =
            (AdminArgs::from_arg_matches(&matches).unwrap(), Call::new(Method::GET, "/v1/cluster/status"));
        let response = timeout(LIMIT * 3 / 4, args.ask(&call)).await.expect("the second listener is tried early");
        assert_eq!(response.unwrap().to_string(), "{}");
    }
}
