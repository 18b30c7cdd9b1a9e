//! Imports of the WebAssembly module: a disk, calls to the cluster, and an ear for news.
//!
//! Owns: the imports, and making of them what the client asks for.
//! Must not know: what is stored and said.
//! Invariants: a call that was answered is never reported as lost, nor the other way round.

use http::{HeaderMap, HeaderName};
use messenger_client::e2e::StorageBackend;
use messenger_client::{Answer, Call, Caller, ClientError, Problem};
use std::{fmt, io};
use wasm_bindgen::prelude::*;

#[wasm_bindgen]
extern "C" {
    /// See `Disk` in `sdk/typescript/src/encryption/disk.ts`.
    #[derive(Debug)]
    pub type Disk;
    #[wasm_bindgen(method, catch)]
    fn size(this: &Disk) -> Result<f64, JsValue>;
    #[wasm_bindgen(method, catch)]
    fn read(this: &Disk, at: f64, into: &mut [u8]) -> Result<(), JsValue>;
    #[wasm_bindgen(method, catch)]
    fn write(this: &Disk, at: f64, bytes: &[u8]) -> Result<(), JsValue>;
    #[wasm_bindgen(method, catch)]
    fn resize(this: &Disk, size: f64) -> Result<(), JsValue>;
    #[wasm_bindgen(method, catch)]
    fn flush(this: &Disk) -> Result<(), JsValue>;

    /// See `Host` in `sdk/typescript/src/encryption/device.ts`.
    #[derive(Debug, Clone)]
    pub type Host;
    /// Answers `[status, body]`.
    #[wasm_bindgen(method, catch)]
    async fn call(
        this: &Host,
        method: &str,
        path: &str,
        key: Option<String>,
        body: Option<String>,
    ) -> Result<JsValue, JsValue>;
    /// Takes JSON.
    #[wasm_bindgen(method)]
    pub fn news(this: &Host, news: &str);
}

/// What an exception says.
fn said(thrown: &JsValue) -> String {
    let message = js_sys::Reflect::get(thrown, &"message".into()).ok().and_then(|message| message.as_string());
    message.or_else(|| thrown.as_string()).unwrap_or_else(|| "unknown error".into())
}

/// An exception of the disk's. Of a text that is an error itself, the standard library would bring what escapes any letter.
#[derive(Debug)]
struct Thrown(String);

impl fmt::Display for Thrown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Thrown {}

fn failed(thrown: JsValue) -> io::Error {
    io::Error::other(Thrown(said(&thrown)))
}

/// JavaScript's numbers are exact up to 2^53, far more than a disk holds.
#[allow(clippy::cast_precision_loss, reason = "see above")]
fn number(at: u64) -> f64 {
    at as f64
}

impl StorageBackend for Disk {
    #[allow(clippy::cast_sign_loss, reason = "a size is none below zero")]
    fn len(&self) -> io::Result<u64> {
        self.size().map(|size| size as u64).map_err(failed)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        Disk::read(self, number(offset), out).map_err(failed)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.resize(number(len)).map_err(failed)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.flush().map_err(failed)
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        Disk::write(self, number(offset), data).map_err(failed)
    }
}

const KEY: HeaderName = HeaderName::from_static("idempotency-key");

impl Caller for Host {
    async fn call(&self, call: Call) -> Result<Answer, ClientError> {
        let key = call.headers.iter().find(|(name, _)| *name == KEY);
        let key = key.and_then(|(_, value)| value.to_str().ok()).map(str::to_owned);
        let text = |bytes: &[u8]| String::from_utf8(bytes.to_vec()).map_err(|e| ClientError::Protocol(e.to_string()));
        let body = if call.body.is_empty() { None } else { Some(text(&call.body)?) };
        let lost = |thrown: JsValue| ClientError::Lost { server: "the cluster".into(), reason: said(&thrown) };
        let answer = Host::call(self, call.method.as_str(), &call.target, key, body).await.map_err(lost)?;
        let answer = js_sys::Array::from(&answer);
        let (Some(status), Some(body)) = (answer.get(0).as_f64(), answer.get(1).as_string()) else {
            return Err(ClientError::Protocol("the response must have a status and a body".into()));
        };
        #[allow(clippy::cast_sign_loss, reason = "a status is none below zero")]
        let answer = Answer { status: status as u16, headers: HeaderMap::new(), body: body.into() };
        if answer.is_success() {
            return Ok(answer);
        }
        Err(ClientError::Refused(Box::new(Problem::from_answer(answer.status, None, &answer.body))))
    }
}
