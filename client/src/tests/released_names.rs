//! Tests that released names of the public API still name the same types.

use crate::e2e::{Courier, CourierError, E2eClient, E2eError, KeyStore, Vault};
use std::any::TypeId;

#[test]
fn released_names_are_the_same_types() {
    assert_eq!(TypeId::of::<Vault>(), TypeId::of::<KeyStore>());
    assert_eq!(TypeId::of::<Courier>(), TypeId::of::<E2eClient>());
    assert_eq!(TypeId::of::<CourierError>(), TypeId::of::<E2eError>());
}
