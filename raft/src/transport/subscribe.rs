//! Subscription to a shard's live events over a link.
//!
//! Owns: the two ends of a subscription's stream.
//! Must not know: what the events are, or which are wanted.
//! Invariants: both ends hold a bounded number of items, and a slow reader holds the source back; when either end goes,
//! the other hears of it.

use super::config::TransportConfig;
use super::lane::LinkError;
use super::links::Links;
use super::traffic::Kind;
use bytes::Bytes;
use futures_util::future::ready;
use futures_util::stream::{self, BoxStream};
use futures_util::{FutureExt, Stream, StreamExt, TryStreamExt};
use messenger_proto::ids::{NodeId, ShardId};
use messenger_proto::rpc::pb::{StreamItems, SubscribeRequest};
use messenger_proto::rpc::{InterestChange, StreamItem};
use messenger_proto::wire::Wire;
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout_at};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Status, Streaming};

/// Changes of interest that wait to be sent or taken.
pub(crate) const CHANGES: usize = 64;

/// Opens a subscription at another node.
pub(crate) async fn open(
    links: &Links,
    node: NodeId,
    shard: ShardId,
    deadline: Instant,
) -> Result<(mpsc::Sender<InterestChange>, BoxStream<'static, StreamItem>), LinkError> {
    let (connection, in_use) = links.connect(node, deadline).await?;
    let (mut client, closed) = (connection.streams.clone(), connection.ended.clone());
    let (changes, wanted) = mpsc::channel::<InterestChange>(CHANGES);
    let first = SubscribeRequest { shard: shard.0, interest: Bytes::new() };
    let rest = ReceiverStream::new(wanted)
        .map(|change| SubscribeRequest { shard: 0, interest: change.to_wire().into() })
        .inspect(|request| Kind::Interest.outbound().call(&request.interest));
    Kind::Subscribe.outbound().call(&[]);
    let mut request = tonic::Request::new(stream::once(async { first }).chain(rest));
    links.stamp(node, request.metadata_mut());
    let response = timeout_at(deadline, client.subscribe(request))
        .await
        .map_err(|_| LinkError::Lost("deadline exceeded".into()))?
        .map_err(|status| LinkError::Refused(status.message().into()))?;
    let items =
        response.into_inner().map_ok(|message| stream::iter(message.items.into_iter().map(decoded))).try_flatten();
    // The first error is the end.
    let items = items.scan(in_use, |_, item| ready(item.ok())).take_until(closed.cancelled_owned());
    Ok((changes, items.boxed()))
}

fn decoded(item: Bytes) -> Result<StreamItem, Status> {
    Kind::of_item(&item).inbound().call(&item);
    StreamItem::decode_from(item).map_err(|_| {
        tracing::warn!("malformed stream item; closing the subscription");
        Status::internal("malformed")
    })
}

/// Passes the changes a subscriber asks for to the source of its stream.
pub(crate) async fn take_changes(
    first: Bytes,
    mut requests: Streaming<SubscribeRequest>,
    changes: mpsc::Sender<InterestChange>,
    closed: CancellationToken,
) {
    let reading = async {
        let mut interest = first;
        loop {
            if !interest.is_empty() {
                Kind::Interest.inbound().call(&interest);
                let Ok(change) = InterestChange::decode_from(interest) else { return };
                if changes.send(change).await.is_err() {
                    return;
                }
            }
            match requests.message().await {
                Ok(Some(request)) => interest = request.interest,
                _ => return,
            }
        }
    };
    tokio::select! {
        () = reading => {}
        () = closed.cancelled() => {}
    }
}

/// The messages of a stream: what waits goes together.
pub(crate) fn messages(
    items: BoxStream<'static, StreamItem>,
    config: &TransportConfig,
) -> impl Stream<Item = Result<StreamItems, Status>> + Send + 'static {
    let (count_max, bytes_max) = (config.batch_frames, config.batch_bytes);
    stream::unfold(items.fuse(), move |mut items| async move {
        let mut batch: Vec<Bytes> = vec![items.next().await?.to_wire().into()];
        let mut bytes = batch.iter().map(Bytes::len).sum::<usize>();
        while batch.len() < count_max && bytes < bytes_max {
            let Some(Some(item)) = items.next().now_or_never() else { break };
            let item = Bytes::from(item.to_wire());
            bytes += item.len();
            batch.push(item);
        }
        for item in &batch {
            Kind::of_item(item).outbound().call(item);
        }
        Some((Ok(StreamItems { items: batch }), items))
    })
}
