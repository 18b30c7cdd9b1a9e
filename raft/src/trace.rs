//! Trace spans across nodes.
//!
//! Owns: how a span begins under another one, by its name or by the context that is at work; and how that context travels.
//! Must not know: who records spans, or which requests are traced: whoever takes a request decides.
//! Invariants: what is not traced costs a look at a thread's own memory, or at one byte of a batch, and nothing else; a span
//! says what was done, never with what: no content, no ids of people, no secrets.

use crate::entry::Entry;
use crate::types::GroupId;
use bytes::Bytes;
use messenger_proto::command::TracedCommand;
use messenger_proto::rpc::pb::Frame;
use messenger_proto::trace::SpanName;
use messenger_proto::wire::{Field, read_key, write_delimited};
use openraft::EntryPayload;
use opentelemetry::global::{self, BoxedSpan};
use opentelemetry::trace::{
    Span, SpanBuilder, SpanContext, SpanId, SpanKind, TraceContextExt, TraceFlags, TraceId, TraceState, Tracer,
};
use opentelemetry::{Context, KeyValue};
use std::borrow::Cow;

/// Who the spans are of.
const SCOPE: &str = "messenger";
/// The tag of [`messenger_proto::command::CommandBatch::traced`], and the byte that a batch begins with that has any.
pub(crate) const TRACED: u32 = 4;
const TRACED_KEY: u8 = ((TRACED as u8) << 3) | 2;

/// The context of a span that began elsewhere.
#[must_use]
pub fn context(span: &SpanContext) -> Context {
    Context::new().with_remote_span_context(span.clone())
}

/// The span at work, be it one that is not recorded.
#[must_use]
pub fn at_work() -> Option<SpanContext> {
    Context::map_current(|context| {
        context.has_active_span().then(|| context.span().span_context().clone()).filter(SpanContext::is_valid)
    })
}

/// Whether the current span is recorded.
#[must_use]
pub fn is_recorded() -> bool {
    Context::map_current(|context| context.has_active_span() && context.span().span_context().is_sampled())
}

/// Begins a span under the one at work; `None` if that is not recorded.
#[must_use]
pub fn child(name: &'static str, kind: SpanKind, attributes: impl FnOnce() -> Vec<KeyValue>) -> Option<BoxedSpan> {
    is_recorded().then(|| begin(name, kind, attributes(), &Context::current()))
}

/// Begins a span under another one.
#[must_use]
pub fn under(parent: &SpanName, name: &'static str, attributes: Vec<KeyValue>) -> BoxedSpan {
    let (trace, span) = (TraceId::from_bytes(parent.trace), SpanId::from(parent.span));
    let parent = SpanContext::new(trace, span, TraceFlags::SAMPLED, true, TraceState::default());
    begin(name, SpanKind::Internal, attributes, &context(&parent))
}

/// Begins a span in a context.
#[must_use]
pub fn begin(
    name: impl Into<Cow<'static, str>>,
    kind: SpanKind,
    attributes: Vec<KeyValue>,
    context: &Context,
) -> BoxedSpan {
    let builder = SpanBuilder::from_name(name).with_kind(kind).with_attributes(attributes);
    global::tracer(SCOPE).build_with_context(builder, context)
}

/// A span's name, for what it leads to.
#[must_use]
pub fn name_of(span: &impl Span) -> SpanName {
    let context = span.span_context();
    SpanName { trace: context.trace_id().to_bytes(), span: u64::from_be_bytes(context.span_id().to_bytes()) }
}

/// Puts the span at work into a call to another node.
pub(crate) fn stamp(frame: Frame, span: Option<&SpanContext>) -> Frame {
    let Some(span) = span else { return frame };
    let trace = u128::from_be_bytes(span.trace_id().to_bytes());
    Frame {
        trace_high: (trace >> 64) as u64,
        trace_low: trace as u64,
        span: u64::from_be_bytes(span.span_id().to_bytes()),
        traced: span.is_sampled(),
        ..frame
    }
}

/// The context that a call came with; an empty one if it came with none.
pub(crate) fn context_of(frame: &Frame) -> Context {
    let trace = (u128::from(frame.trace_high) << 64) | u128::from(frame.trace_low);
    let flags = if frame.traced { TraceFlags::SAMPLED } else { TraceFlags::default() };
    let span = SpanContext::new(TraceId::from(trace), SpanId::from(frame.span), flags, true, TraceState::default());
    if span.is_valid() { context(&span) } else { Context::new() }
}

/// Puts the names of spans in front of a batch, each with the position of the command that it led to.
pub(crate) fn prefix(batch: Vec<u8>, traced: &[TracedCommand]) -> Vec<u8> {
    if traced.is_empty() {
        return batch;
    }
    let mut prefixed = Vec::with_capacity(batch.len() + traced.len() * 48);
    for cause in traced {
        write_delimited(TRACED, &mut prefixed, |buf| cause.write(1, buf));
    }
    prefixed.extend_from_slice(&batch);
    prefixed
}

/// The spans that led to what is in some entries; `None`, at the price of a look at their first bytes, if none did.
fn causes<'a>(entries: impl Iterator<Item = &'a Entry>) -> impl Iterator<Item = (u64, TracedCommand)> {
    let traced = entries.filter_map(|entry| match &entry.payload {
        EntryPayload::Normal(batch) if batch.0.first() == Some(&TRACED_KEY) => Some((entry.log_id.index, &batch.0)),
        _ => None,
    });
    traced.flat_map(|(index, batch)| traced_in(batch.clone()).into_iter().map(move |cause| (index, cause)))
}

fn traced_in(mut batch: Bytes) -> Vec<TracedCommand> {
    let mut traced = None;
    while batch.first() == Some(&TRACED_KEY)
        && let Ok(Some((_, wire_type))) = read_key(&mut batch)
        && Vec::<TracedCommand>::merge(&mut traced, wire_type, &mut batch).is_ok()
    {}
    traced.unwrap_or_default()
}

/// Begins a span for each traced command in some entries of a group's log.
pub(crate) fn of_entries<'a>(
    name: &'static str,
    group: GroupId,
    entries: impl Iterator<Item = &'a Entry>,
) -> Vec<BoxedSpan> {
    let span = |(index, cause): (u64, TracedCommand)| {
        let attributes = vec![
            KeyValue::new("messenger.group", i64::from(group.0)),
            KeyValue::new("messenger.log_index", i64::try_from(index).unwrap_or(i64::MAX)),
        ];
        under(&cause.span, name, attributes)
    };
    causes(entries).map(span).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::entry::log_id;
    use crate::types::BatchBytes;
    use messenger_proto::command::CommandBatch;
    use messenger_proto::ids::Millis;
    use messenger_proto::version::Version;
    use messenger_proto::wire::Wire;

    fn span(sampled: bool) -> SpanContext {
        let flags = if sampled { TraceFlags::SAMPLED } else { TraceFlags::default() };
        SpanContext::new(TraceId::from((7_u128 << 70) | 5), SpanId::from(9_u64), flags, true, TraceState::default())
    }

    #[test]
    fn a_span_travels_in_a_frame_and_nothing_does_as_nothing() {
        for sampled in [false, true] {
            let there = context_of(&stamp(Frame::default(), Some(&span(sampled))));
            assert_eq!(there.span().span_context(), &span(sampled));
        }
        assert_eq!(stamp(Frame::default(), None), Frame::default());
        assert!(!context_of(&Frame::default()).has_active_span());
    }

    #[test]
    fn only_what_is_recorded_has_children() {
        assert!(at_work().is_none() && child("x", SpanKind::Internal, Vec::new).is_none());
        let _attached = context(&span(false)).attach();
        assert_eq!(at_work(), Some(span(false)));
        assert!(child("x", SpanKind::Internal, Vec::new).is_none());
        let _attached = context(&span(true)).attach();
        assert!(child("x", SpanKind::Internal, Vec::new).is_some());
    }

    #[test]
    fn a_batch_names_what_led_to_it_in_front_and_reads_the_same() {
        let traced: Vec<_> = [3, 200]
            .map(|position| TracedCommand { position, span: SpanName { trace: [position as u8; 16], span: 1 } })
            .into();
        let batch =
            CommandBatch { stamp: Millis(5), version: Version(7), commands: vec![], traced: vec![], history: None };
        let bare = batch.to_wire();
        assert_eq!(prefix(bare.clone(), &[]), bare);
        let prefixed = prefix(bare.clone(), &traced);
        assert_eq!(CommandBatch::from_wire(&prefixed), Ok(CommandBatch { traced: traced.clone(), ..batch }));
        let entry =
            |bytes: Vec<u8>| Entry { log_id: log_id(1, 1, 8), payload: EntryPayload::Normal(BatchBytes(bytes.into())) };
        let entries = [entry(bare), entry(prefixed)];
        let found: Vec<_> = causes(entries.iter()).collect();
        assert_eq!(found, traced.into_iter().map(|cause| (8, cause)).collect::<Vec<_>>());
    }
}
