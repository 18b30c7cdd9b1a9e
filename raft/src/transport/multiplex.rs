//! Channels that share one stream between two nodes.
//!
//! Owns: the ids, the flow control and the closing of channels. Both ends use the same code.
//! Must not know: what the data means.
//! Invariants: a writer sends only while its reader has granted credit, so a channel queues up to one window and one item, and a slow
//! reader delays no other channel. Dropping either half closes the channel at both ends.

use super::config::{FRAME_OVERHEAD, TransportConfig};
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use messenger_proto::rpc::pb::channel_frame::Body;
use messenger_proto::rpc::pb::{ChannelFrame, ChannelFrames};
use prost::Message;
use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::{mpsc, watch};

/// The maximum number of channels in one stream: one per shard, and some that are being replaced.
const CHANNELS_MAX: usize = 20_000;
const ENDED: &str = "the event stream has ended";

fn cost(data: &Bytes) -> u64 {
    (data.len() + FRAME_OVERHEAD) as u64
}

#[derive(Debug)]
struct Entry {
    /// Data, and then the reason for closing.
    inbox: mpsc::UnboundedSender<Result<Bytes, String>>,
    /// The total credit that the other end has granted.
    granted: watch::Sender<u64>,
}

/// One end of the stream. Its outgoing direction ends when this and all channels are dropped.
#[derive(Debug)]
pub(super) struct Multiplexer {
    outgoing: mpsc::UnboundedSender<ChannelFrame>,
    /// `None` after the incoming direction has ended.
    channels: Mutex<Option<BTreeMap<u64, Entry>>>,
    window: u64,
}

impl Multiplexer {
    /// Returns an end and its outgoing messages, each of which has the waiting frames of all channels.
    pub(super) fn new(config: &TransportConfig) -> (Arc<Self>, impl Stream<Item = ChannelFrames> + use<>) {
        let ((outgoing, queue), bytes_max) = (mpsc::unbounded_channel::<ChannelFrame>(), config.batch_bytes);
        let messages = stream::unfold(queue, move |mut queue| async move {
            let mut frames = vec![queue.recv().await?];
            let mut bytes = frames[0].encoded_len();
            while bytes < bytes_max
                && let Ok(frame) = queue.try_recv()
            {
                bytes += frame.encoded_len();
                frames.push(frame);
            }
            Some((ChannelFrames { frames }, queue))
        });
        let (channels, window) = (Mutex::new(Some(BTreeMap::new())), config.subscription_window.into());
        (Arc::new(Self { outgoing, channels, window }), messages.fuse())
    }

    /// Opens a channel, and waits until the other end accepts it or returns a reason.
    pub(super) async fn open(self: &Arc<Self>, id: u64, shard: u32) -> Result<(Writer, Reader), String> {
        let (mut writer, mut reader) = self.register(id)?;
        self.send(id, Body::Open(shard));
        self.send(id, Body::Credit(self.window));
        if writer.granted.wait_for(|granted| *granted > 0).await.is_err() {
            return Err(reader.inbox.try_recv().ok().and_then(Result::err).unwrap_or_else(|| ENDED.into()));
        }
        Ok((writer, reader))
    }

    /// Accepts a channel that the other end has opened.
    pub(super) fn accept(self: &Arc<Self>, id: u64) -> Result<(Writer, Reader), String> {
        self.register(id).inspect(|_| self.send(id, Body::Credit(self.window)))
    }

    /// Handles an incoming message. `on_open` receives the id and the shard of a new channel, and accepts it or returns a reason.
    pub(super) fn receive(&self, message: ChannelFrames, on_open: impl Fn(u64, u32) -> Result<(), String>) {
        for ChannelFrame { id, body } in message.frames {
            if let Some(Body::Open(shard)) = body {
                on_open(id, shard).unwrap_or_else(|reason| self.send(id, Body::Close(reason)));
                continue;
            }
            let mut channels = self.channels();
            let Some(channels) = channels.as_mut() else { return };
            // Frames can arrive after this end has closed their channel.
            let Some(entry) = channels.get(&id) else { continue };
            match body {
                Some(Body::Data(data)) => drop(entry.inbox.send(Ok(data))),
                Some(Body::Credit(bytes)) => entry.granted.send_modify(|total| *total = total.saturating_add(bytes)),
                Some(Body::Close(reason)) => {
                    let _ = entry.inbox.send(Err(reason));
                    channels.remove(&id);
                }
                Some(Body::Open(_)) | None => {}
            }
        }
    }

    /// Closes all channels, because the incoming direction has ended.
    pub(super) fn end(&self) {
        *self.channels() = None;
    }

    pub(super) fn has_ended(&self) -> bool {
        self.channels().is_none()
    }

    fn register(self: &Arc<Self>, id: u64) -> Result<(Writer, Reader), String> {
        let mut channels = self.channels();
        let channels = channels.as_mut().ok_or(ENDED)?;
        if channels.len() >= CHANNELS_MAX || channels.contains_key(&id) {
            return Err("the event stream has too many channels, or the id is in use".into());
        }
        let ((deliver, inbox), (grant, granted)) = (mpsc::unbounded_channel(), watch::channel(0));
        channels.insert(id, Entry { inbox: deliver, granted: grant });
        let half = || Half { stream: Arc::clone(self), id };
        Ok((Writer { half: half(), granted }, Reader { half: half(), inbox, consumed: 0 }))
    }

    fn send(&self, id: u64, body: Body) {
        // If the stream has failed, its incoming direction ends too.
        let _ = self.outgoing.send(ChannelFrame { id, body: Some(body) });
    }

    fn channels(&self) -> MutexGuard<'_, Option<BTreeMap<u64, Entry>>> {
        self.channels.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct Half {
    stream: Arc<Multiplexer>,
    id: u64,
}

impl Drop for Half {
    fn drop(&mut self) {
        if self.stream.channels().as_mut().and_then(|channels| channels.remove(&self.id)).is_some() {
            self.stream.send(self.id, Body::Close(String::new()));
        }
    }
}

/// The sending half of a channel.
pub(super) struct Writer {
    half: Half,
    granted: watch::Receiver<u64>,
}

impl Writer {
    /// Sends all of `data`, unless the channel closes first. Nothing is taken from `data` while there is no credit.
    pub(super) async fn forward(mut self, data: impl Stream<Item = Bytes>) {
        let (mut data, mut sent) = (pin!(data), 0);
        loop {
            let has_credit = *self.granted.borrow_and_update() > sent;
            tokio::select! {
                biased;
                changed = self.granted.changed() => if changed.is_err() { return },
                next = data.next(), if has_credit => {
                    let Some(next) = next else { return };
                    sent += cost(&next);
                    self.half.stream.send(self.half.id, Body::Data(next));
                }
            }
        }
    }
}

/// The receiving half of a channel.
pub(super) struct Reader {
    half: Half,
    inbox: mpsc::UnboundedReceiver<Result<Bytes, String>>,
    /// The bytes that were read since credit was last granted.
    consumed: u64,
}

impl Reader {
    /// The data, including all that was sent before the other end closed the channel.
    pub(super) fn into_stream(self) -> impl Stream<Item = Bytes> {
        stream::unfold(self, |mut this| async move {
            let data = this.inbox.recv().await?.ok()?;
            this.consumed += cost(&data);
            if this.consumed >= this.half.stream.window / 2 {
                this.half.stream.send(this.half.id, Body::Credit(std::mem::take(&mut this.consumed)));
            }
            Some((data, this))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures_util::poll;

    #[tokio::test]
    async fn one_message_carries_all_channels_up_to_their_credit() {
        let (end, messages) = Multiplexer::new(&TransportConfig::default());
        let data = Bytes::from_static(b"event");
        let mut channels = Vec::new();
        for id in [2, 3] {
            let (writer, reader) = end.accept(id).unwrap();
            let credit = ChannelFrame { id, body: Some(Body::Credit(id * cost(&data))) };
            end.receive(ChannelFrames { frames: vec![credit] }, |_, _| Ok(()));
            let mut forwarding = Box::pin(writer.forward(stream::repeat(data.clone()).take(9)));
            assert!(poll!(&mut forwarding).is_pending());
            channels.push((forwarding, reader));
        }
        let frames = pin!(messages).next().await.unwrap().frames;
        let sent = frames.iter().filter(|frame| matches!(frame.body, Some(Body::Data(_)))).map(|frame| frame.id);
        assert_eq!(sent.collect::<Vec<_>>(), [2, 2, 3, 3, 3]);
    }
}
