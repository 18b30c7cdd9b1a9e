//! Filters of the thread list, by id, by type and by a metadata value.
//!
//! Owns: their query parameters, and binding a cursor to them.
//! Must not know: how a shard evaluates a filter.

use crate::parse::cursor::List;
use crate::parse::extract::Params;
use crate::parse::metadata::matching;
use crate::routes::operation::{Parameter, Shape, parameter};
use messenger_base::api::schema;
use messenger_proto::ids::ThreadId;
use messenger_proto::inbox::ThreadList;
use messenger_proto::metadata::{METADATA_BYTES_MAX, ThreadFilter, is_key};
use messenger_proto::model::ThreadKind;
use messenger_proto::wire::Wire;
use messenger_service::actor::idempotency::BodyHash;
use schemars::json_schema;

/// The most threads that one request can name.
const IDS_MAX: usize = 100;

pub(super) const IDS: Parameter = Parameter {
    name: "ids",
    about: "Up to 100 thread ids, separated by commas. Returns these threads in the order requested, including hidden threads \
        and message requests, and omits those that you cannot view. The other parameters then have no effect.",
    shape: Shape::inline(|_| json_schema!({ "type": "string", "pattern": THREAD_IDS })),
    is_required: false,
};

const THREAD_IDS: &str =
    "^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}(,[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}){0,99}$";

pub(crate) const TYPE: Parameter = parameter::<ThreadKind>("type", "Lists only threads of this type.");

pub(crate) const METADATA_KEY: Parameter = Parameter {
    name: "metadata_key",
    about: "Lists only threads whose metadata has this key with the value `metadata_value`.",
    shape: Shape::inline(|_| json_schema!({ "type": "string", "pattern": "^[A-Za-z0-9_.-]{1,64}$" })),
    is_required: false,
};

pub(crate) const METADATA_VALUE: Parameter = Parameter {
    name: "metadata_value",
    about: "Required with `metadata_key`. Matches an equal string, and a number or boolean that is written this way.",
    shape: Shape::inline(|_| schema::text(METADATA_BYTES_MAX)),
    is_required: false,
};

/// Reads the filter, if the request has one.
pub(crate) fn take(params: &mut Params) -> Option<ThreadFilter> {
    let kind = params
        .take(TYPE.name, |text| ThreadKind::parse(text).ok_or_else(|| "must be one of 1_TO_1, GROUP, CHANNEL".into()));
    let key = params.take(METADATA_KEY.name, |text| {
        if is_key(text) { Ok(text.to_owned()) } else { Err("must be 1-64 characters from A-Z a-z 0-9 _ . -".into()) }
    });
    let value = params.take(METADATA_VALUE.name, |text| {
        let too_long = || format!("must be at most {METADATA_BYTES_MAX} bytes").into();
        if text.len() <= METADATA_BYTES_MAX { Ok(text.to_owned()) } else { Err(too_long()) }
    });
    if key.is_some() != value.is_some() {
        params.complain(METADATA_VALUE.name, "must be given if and only if metadata_key is given");
    }
    let any_of = key.zip(value).map(|(key, value)| matching(&key, &value)).unwrap_or_default();
    (kind.is_some() || !any_of.is_empty()).then_some(ThreadFilter { kind, any_of, name: None })
}

/// Reads the ids of the requested threads, if the request names any.
pub(super) fn take_ids(params: &mut Params) -> Option<Vec<ThreadId>> {
    params.take(IDS.name, |text| {
        let ids: Result<Vec<ThreadId>, _> = text.split(',').map(str::parse).collect();
        let ids = ids.map_err(|_| "must be thread ids, separated by commas")?;
        if ids.len() <= IDS_MAX { Ok(ids) } else { Err(format!("must contain at most {IDS_MAX} thread ids").into()) }
    })
}

/// The list that a cursor belongs to.
pub(super) fn list((list, filter): (ThreadList, Option<&ThreadFilter>)) -> List {
    let Some(filter) = filter else { return List::Threads(list) };
    let mut hash = BodyHash::new(list.as_str());
    hash.bytes(&filter.to_wire());
    List::FilteredThreads(hash.finish())
}
