//! The routes of organizations.

mod compliance;
mod guests;
mod ldap;
mod repair;
mod saml;
mod scim;
mod tenant_usage;

use super::scene::Scene;

pub async fn all(scene: &Scene) {
    compliance::all(scene).await;
    guests::all(scene).await;
    ldap::all(scene).await;
    repair::all(scene).await;
    saml::all(scene).await;
    scim::all(scene).await;
    Box::pin(tenant_usage::all(scene)).await;
}
pub mod user_groups;
