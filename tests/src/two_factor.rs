//! Second factors for tests: an authenticator app, a passkey, and setting them up.
//!
//! Owns: the client's side of RFC 6238 and of passkey registration and authentication.
//! Must not know: what a test expects of a sign-in.

use crate::accounts::PASSWORD;
use crate::device::{Device, text};
use crate::http::Answer;
use crate::wait::eventually;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use p256::ecdsa::signature::Signer;
use p256::ecdsa::{Signature, SigningKey};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::time::{SystemTime, UNIX_EPOCH};
use totp_rs::{Builder, Secret};

/// The path of a user's two-factor settings.
pub const SETTINGS: &str = "/v1/users/me/two-factor";

/// The code of an authenticator app, `ahead` time steps from now. A node accepts one step ahead.
#[must_use]
pub fn totp_code(secret: &str, ahead: u64) -> String {
    let totp = Builder::new().with_secret(Secret::try_from_base32(secret).expect("the secret is base 32"));
    let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("the clock is set").as_secs();
    totp.build().expect("the secret is long enough").generate(now + 30 * ahead).to_string()
}

/// An authenticator with one ES256 passkey.
#[derive(Clone)]
pub struct Passkey {
    /// The origin of the page that uses it.
    pub origin: String,
    /// Whether it verifies the user.
    pub verifies_user: bool,
    /// The signature counter that it reports.
    pub counter: u32,
    /// The key that it signs with.
    pub key: SigningKey,
    id: [u8; 16],
    handle: Value,
}

impl Passkey {
    /// Creates a passkey for a challenge, and returns it with the browser's response.
    #[must_use]
    pub fn create(challenge: &Value) -> (Self, Value) {
        let options = &challenge["passkey_options"];
        let key = SigningKey::from_slice(&rand::random::<[u8; 32]>()).expect("nearly every number is a key");
        let (origin, handle) = ("http://localhost:7401".to_owned(), options["user"]["id"].clone());
        let passkey = Self { origin, verifies_user: true, counter: 0, key, id: rand::random(), handle };
        let point = passkey.key.verifying_key().to_sec1_point(false);
        let (x, y) = point.as_bytes()[1..].split_at(32);
        let cose = [&b"\xa5\x01\x02\x03\x26\x20\x01\x21\x58\x20"[..], x, b"\x22\x58\x20", y].concat();
        let header = passkey.header(&text(&options["rp"], "id"), 0x40);
        let data = [&header[..], &[0; 16], &[0, 16], &passkey.id, &cose].concat();
        let object = [&b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58"[..], &[data.len() as u8], &data].concat();
        let response = json!({
            "clientDataJSON": URL_SAFE_NO_PAD.encode(passkey.client_data("webauthn.create", options)),
            "attestationObject": URL_SAFE_NO_PAD.encode(object),
            "transports": ["internal"],
        });
        let credential = passkey.credential(&response);
        (passkey, credential)
    }

    /// The body that answers a challenge with this passkey.
    #[must_use]
    pub fn answer(&self, challenge: &Value) -> Value {
        let options = &challenge["passkey_options"];
        let (data, client) = (self.header(&text(options, "rpId"), 0), self.client_data("webauthn.get", options));
        let signature: Signature = self.key.sign(&[&data[..], &Sha256::digest(&client)[..]].concat());
        let response = json!({
            "clientDataJSON": URL_SAFE_NO_PAD.encode(client),
            "authenticatorData": URL_SAFE_NO_PAD.encode(data),
            "signature": URL_SAFE_NO_PAD.encode(signature.to_der().as_bytes()),
            "userHandle": self.handle,
        });
        json!({ "challenge": challenge["challenge"], "passkey": self.credential(&response) })
    }

    fn header(&self, rp_id: &str, flags: u8) -> Vec<u8> {
        let flags = flags | if self.verifies_user { 0x05 } else { 0x01 };
        [&Sha256::digest(rp_id)[..], &[flags], &self.counter.to_be_bytes()].concat()
    }

    fn client_data(&self, kind: &str, options: &Value) -> String {
        json!({ "type": kind, "challenge": options["challenge"], "origin": self.origin }).to_string()
    }

    fn credential(&self, response: &Value) -> Value {
        let id = URL_SAFE_NO_PAD.encode(self.id);
        json!({ "id": id, "rawId": id, "type": "public-key", "response": response })
    }
}

/// Sends a POST, and repeats it while it is rejected without effect.
pub async fn post(device: &Device, path: &str, body: &Value) -> Answer {
    eventually("the request is accepted", async || {
        let answer = device.post(path, &[], body).await;
        (answer.status != 503 || answer.json()["code"] == "outcome_unknown").then_some(answer)
    })
    .await
}

/// The challenge of a `two_factor_required` error.
#[must_use]
pub fn challenge_in(answer: &Answer) -> Value {
    answer.expect_problem(403, "two_factor_required")["two_factor"].clone()
}

/// The body that answers a challenge with a code.
#[must_use]
pub fn with_code(challenge: &Value, code: &str) -> Value {
    json!({ "challenge": challenge["challenge"], "code": code })
}

/// The recovery codes in a response.
#[must_use]
pub fn recovery_codes(response: &Value) -> Vec<String> {
    serde_json::from_value(response["recovery_codes"].clone()).expect("the response has recovery codes")
}

/// Starts adding a factor with the `confirmation` of an earlier response.
pub async fn setup(device: &Device, confirmed: &Value) -> Value {
    post(device, &format!("{SETTINGS}/setup"), &json!({ "confirmation": confirmed["confirmation"] })).await.expect(200)
}

/// Adds a passkey with the `confirmation` of an earlier response, and returns it with the response.
pub async fn add_passkey(device: &Device, confirmed: &Value) -> (Passkey, Value) {
    let challenge = setup(device, confirmed).await;
    let (passkey, credential) = Passkey::create(&challenge);
    let body = json!({ "challenge": challenge["challenge"], "passkey": credential, "name": "Laptop" });
    (passkey, post(device, &format!("{SETTINGS}/factors"), &body).await.expect(200))
}

/// Adds an authenticator app with the `confirmation` of an earlier response, and returns its secret with the response.
pub async fn add_totp(device: &Device, confirmed: &Value) -> (String, Value) {
    let challenge = setup(device, confirmed).await;
    let secret = text(&challenge["totp"], "secret");
    let added = post(device, &format!("{SETTINGS}/factors"), &with_code(&challenge, &totp_code(&secret, 0))).await;
    (secret, added.expect(200))
}

/// Confirms the identity of a user without a second factor.
pub async fn confirm(device: &Device) -> Value {
    post(device, &format!("{SETTINGS}/confirm"), &json!({ "password": PASSWORD })).await.expect(200)
}
