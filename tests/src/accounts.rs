//! Built-in accounts for tests: registering, signing in, and reading mailed codes.
//!
//! Owns: the requests that most account tests begin with.
//! Must not know: what a test expects of an account.

use crate::cluster::{Cluster, Endpoints};
use crate::device::{Device, text, unique};
use crate::http::{Answer, Http, form};
use http::Method;
use serde_json::{Value, json};

/// The password that accounts are registered with.
pub const PASSWORD: &str = "correct horse battery";

/// Returns a valid username that no other test uses.
#[must_use]
pub fn username(prefix: &str) -> String {
    unique(prefix)[..prefix.len() + 12].to_owned()
}

/// Sends a request without a token to `/v1/auth/{route}` on a node.
pub async fn auth(cluster: &Endpoints, node: u16, route: &str, body: &Value) -> Answer {
    let (http, headers) = (Http::new(cluster.client_addr(node)), [("content-type", "application/json")]);
    http.request(Method::POST, &format!("/v1/auth/{route}"), &headers, body.to_string())
        .await
        .expect("the node responds")
}

/// Returns the device of a sign-in response, connected to a node.
#[must_use]
pub fn device_of(cluster: &Endpoints, node: u16, signed_in: &Value) -> Device {
    let (user, token) = (text(&signed_in["user"], "user_id"), text(signed_in, "access_token"));
    Device::new(cluster.client_addr(node), &user, &text(signed_in, "device_id"), token)
}

/// Registers an account on the device `first`, through node 1.
pub async fn register(cluster: &Endpoints, username: &str, email: Option<&str>) -> Device {
    let body = json!({ "username": username, "password": PASSWORD, "email": email, "device_id": "first" });
    device_of(cluster, 1, &auth(cluster, 1, "register", &body).await.expect(201))
}

/// Signs in with a username or an address, and returns the user id, or `None` for wrong credentials.
pub async fn signs_in_as(cluster: &Endpoints, login: &str) -> Option<String> {
    let answer = auth(cluster, 1, "login", &json!({ "username": login, "password": PASSWORD })).await;
    (answer.status != 401).then(|| text(&answer.expect(200)["user"], "user_id"))
}

/// Returns whether a search finds the searching user.
pub async fn finds_self(device: &Device, query: &str) -> bool {
    let page = device.get(&format!("/v1/users/search?{}", form(&[("q", query)]))).await.expect(200);
    page["users"].as_array().is_some_and(|users| users.iter().any(|found| found["user_id"] == device.user))
}

/// Waits for the `nth` mail to an address, counted from 1, and returns its code. Security notices do not count.
#[must_use]
pub fn mailed_code(cluster: &Cluster, address: &str, nth: usize) -> String {
    let mails = (1..=usize::MAX).map(|position| cluster.mail_to(address, position));
    let mail = mails.filter(|mail| mail.contains("ode is ")).nth(nth - 1).expect("it arrives");
    let (_, rest) = mail.split_once("ode is ").expect("the mail has a code");
    rest.split_whitespace().next().expect("the code is a word").to_owned()
}

/// Submits the code in the `nth` mail to an address as the device's verification code.
pub async fn verify(cluster: &Cluster, device: &Device, address: &str, nth: usize) -> Answer {
    device.post("/v1/auth/email/verify", &[], &json!({ "code": mailed_code(cluster, address, nth) })).await
}
