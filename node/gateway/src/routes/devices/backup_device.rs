//! Reads on behalf of the backup device.
//!
//! Owns: the `device_id` parameter of the routes that return messages, and who may use it.
//! Must not know: how envelopes are stored.

use crate::middleware::programs::check_person;
use crate::parse::extract::Params;
use crate::routes::operation::{Parameter, Shape};
use messenger_base::api::error::ApiError;
use messenger_base::auth::Identity;
use messenger_proto::ids::DeviceId;
use messenger_proto::private_data::BACKUP_DEVICE;
use schemars::json_schema;
use std::sync::Arc;

pub(crate) const PARAMETER: Parameter = Parameter {
    name: "device_id",
    about: "Return the envelopes of your backup device instead of the calling device's. A cursor does not include this \
        parameter. API keys and apps cannot use it.",
    shape: Shape::inline(|_| json_schema!({ "type": "string", "enum": [BACKUP_DEVICE] })),
    is_required: false,
};

/// The identity whose envelopes a request reads. It must not be used for a write.
pub(crate) fn viewer(caller: Arc<Identity>, params: &mut Params) -> Result<Arc<Identity>, ApiError> {
    let device = params.take(PARAMETER.name, |text| {
        DeviceId::new(text).ok().filter(DeviceId::is_backup).ok_or_else(|| format!("must be {BACKUP_DEVICE}").into())
    });
    let Some(device) = device else { return Ok(caller) };
    check_person(&caller)?;
    Ok(Arc::new(Identity { device, ..Identity::clone(&caller) }))
}
