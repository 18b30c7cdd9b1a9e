//! Apps of third parties: each row of OAuth 2.0, and of what users see of it.

use crate::api::surface::scene::Scene;
use http::Method;
use messenger_tests::device::{Device, text};
use messenger_tests::http::{Answer, form};

/// The example of RFC 7636, appendix B.
const VERIFIER: &str = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk";
const CHALLENGE: &str = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM";
const REDIRECT_URI: &str = "https://cal.example/back";
const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");

pub async fn all(scene: &Scene, person: &Device, (username, password): (&str, &str)) {
    let http = &scene.bearing(1, "nobody", String::new()).http;
    let get = async |path: &str| http.request(Method::GET, path, &[], "").await.expect("an answer");
    let post = async |path: &str, fields: &[(&str, &str)]| -> Answer {
        let headers = [FORM, ("sec-fetch-site", "same-origin")];
        http.request(Method::POST, path, &headers, form(fields)).await.expect("an answer")
    };
    let _ = get("/.well-known/oauth-authorization-server").await.expect(200);
    let _ = get("/.well-known/oauth-protected-resource/mcp").await.expect(200);
    let register = async |body: String| {
        let headers = [("content-type", "application/json")];
        http.request(Method::POST, "/oauth/register", &headers, body).await.expect("a response")
    };
    let _ = register(format!(r#"{{"redirect_uris":["{REDIRECT_URI}"]}}"#)).await.expect(201);
    let _ = register("{}".to_owned()).await.expect(400);
    let admin = format!("http://{}", scene.cluster.admin_addr(1));
    let options = ["--public", "--redirect-uri", REDIRECT_URI, "--scopes", "chat.read", "--admin", &admin];
    let made = scene.cluster.messenger(&[&["app", "create", "Calendar"], &options[..]].concat());
    let client_id = String::from_utf8(made.stdout).expect("text").trim().to_owned();
    let page = |kind: &str| {
        let query = form(&[
            ("response_type", kind),
            ("client_id", &client_id),
            ("redirect_uri", REDIRECT_URI),
            ("code_challenge", CHALLENGE),
            ("code_challenge_method", "S256"),
        ]);
        format!("/oauth/authorize?{query}")
    };
    let _ = get(&page("code")).await.expect(200);
    let _ = get(&page("token")).await.expect(303);
    get(&page("code").replace("authorize?", "sign-in?with=google&")).await.expect_problem(404, "not_found");
    let fields = [("username", username), ("password", password), ("decision", "allow")];
    let answer = post(&page("code"), &fields).await;
    let _ = answer.expect(303);
    let location = answer.header("location").unwrap_or_default();
    let code = location.split(['?', '&']).find_map(|pair| pair.strip_prefix("code=")).expect("a code");
    let redeem = [
        ("grant_type", "authorization_code"),
        ("client_id", &client_id),
        ("redirect_uri", REDIRECT_URI),
        ("code", code),
        ("code_verifier", VERIFIER),
    ];
    let tokens = post("/oauth/token", &redeem).await.expect(200);
    let _ = post("/oauth/token", &redeem[1..]).await.expect(400);
    let _ = person.get("/v1/users/me/apps").await.expect(200);
    let _ = person.delete(&format!("/v1/users/me/apps/{client_id}")).await.expect(204);
    let token = text(&tokens, "refresh_token");
    let _ = post("/oauth/revoke", &[("client_id", &client_id), ("token", &token)]).await.expect(200);
    let _ = post("/oauth/signed-in", &[("code", "c"), ("state", "s")]).await.expect(303);
    let _ = post("/oauth/signed-in", &[("user", "{}")]).await.expect(400);
    for path in ["/oauth/authorize", "/oauth/token", "/oauth/revoke", "/oauth/signed-in", "/oauth/register"] {
        let large = vec![b' '; 1024 * 1024 + 1];
        let refused = http.request(Method::POST, path, &[FORM], large).await.expect("an answer");
        refused.expect_problem(413, "body_too_large");
    }
}
