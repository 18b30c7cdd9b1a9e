//! Tests of user groups, guests, deactivation and directories at the gateway.

mod dismissal;
mod saml;
