//! Two-factor sign-in: each of its routes and errors.

use crate::api::surface::accounts::{newcomer, refused};
use crate::api::surface::scene::Scene;
use http::Method;
use messenger_tests::accounts::PASSWORD;
use messenger_tests::device::{Device, text};
use messenger_tests::http::Answer;
use messenger_tests::two_factor::{
    SETTINGS, add_passkey, challenge_in, confirm, post, recovery_codes, setup, with_code,
};
use serde_json::{Value, json};

async fn remove(device: &Device, factor: &str, body: &Value) -> Answer {
    let (path, headers) = (format!("{SETTINGS}/factors/{factor}"), [("content-type", "application/json")]);
    device.try_call(Method::DELETE, &path, &headers, body.to_string()).await.expect("an answer")
}

pub async fn all(scene: &Scene) {
    let stranger = scene.bearing(1, "nobody", String::new());
    let (name, made) = newcomer(scene, &stranger, &json!({})).await;
    let hers = scene.bearing(2, &text(&made["user"], "user_id"), text(&made, "access_token"));
    let [confirm_at, setup_at, factors_at, codes_at] =
        ["confirm", "setup", "factors", "recovery-codes"].map(|route| format!("{SETTINGS}/{route}"));
    let (unknown, unconfirmed) = (json!({ "challenge": "mtf_x", "code": "1" }), json!({ "confirmation": "mtf_x" }));

    let outsider = scene.phone(1, "alice");
    outsider.get(SETTINGS).await.expect_problem(404, "not_found");
    post(&outsider, &confirm_at, &json!({})).await.expect_problem(404, "not_found");
    post(&hers, &confirm_at, &json!({ "password": "another one" })).await.expect_problem(401, "wrong_credentials");
    let confirmed = confirm(&hers).await;
    let body = json!({ "confirmation": confirmed["confirmation"] });
    post(&hers, &codes_at, &body).await.expect_problem(404, "not_found");
    post(&hers, &factors_at, &with_code(&setup(&hers, &confirmed).await, "1"))
        .await
        .expect_problem(403, "invalid_code");
    for (path, body) in
        [(&confirm_at, &unknown), (&factors_at, &unknown), (&setup_at, &unconfirmed), (&codes_at, &unconfirmed)]
    {
        post(&hers, path, body).await.expect_problem(403, "invalid_challenge");
    }
    let (passkey, added) = add_passkey(&hers, &confirmed).await;
    assert_eq!(hers.get(SETTINGS).await.expect(200)["factors"][0]["name"], "Laptop");
    let asked = challenge_in(&post(&hers, &confirm_at, &json!({})).await);
    post(&hers, &confirm_at, &with_code(&asked, "1")).await.expect_problem(403, "invalid_code");

    let (login, finish) = (json!({ "username": name, "password": PASSWORD }), "/v1/auth/two-factor");
    let challenge = challenge_in(&post(&stranger, "/v1/auth/login", &login).await);
    post(&stranger, finish, &unknown).await.expect_problem(403, "invalid_challenge");
    post(&stranger, finish, &with_code(&challenge, "1")).await.expect_problem(403, "invalid_code");
    let _ = post(&stranger, finish, &with_code(&challenge, &recovery_codes(&added)[0])).await.expect(200);

    let started = post(&stranger, "/v1/auth/passkey/start", &json!({})).await.expect(200);
    let empty = json!({ "challenge": started["challenge"], "passkey": {} });
    post(&stranger, "/v1/auth/passkey", &empty).await.expect_problem(403, "invalid_code");
    let _ = post(&stranger, "/v1/auth/passkey", &passkey.answer(&started)).await.expect(200);
    post(&stranger, "/v1/auth/passkey", &passkey.answer(&started)).await.expect_problem(403, "invalid_challenge");
    refused(&stranger, finish).await;
    refused(&stranger, "/v1/auth/passkey").await;
    let large = stranger.try_call(Method::POST, "/v1/auth/passkey/start", &[], vec![b' '; 1024 * 1024 + 1]).await;
    large.expect("an answer").expect_problem(413, "body_too_large");

    let (factor, body) = (text(&added, "factor_id"), json!({ "confirmation": added["confirmation"] }));
    let _ = post(&hers, &codes_at, &body).await.expect(200);
    remove(&hers, &factor, &unconfirmed).await.expect_problem(403, "invalid_challenge");
    remove(&hers, &"0".repeat(32), &body).await.expect_problem(404, "not_found");
    let _ = remove(&hers, &factor, &body).await.expect(204);
}
