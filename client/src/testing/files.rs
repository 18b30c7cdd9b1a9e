//! Files of the fake cluster: resumable uploads, and downloads by range.
//!
//! Owns: which request gets which answer.
//! Must not know: what is in a file, and who may have it.

use super::http::{Answer, body, lost, problem};
use super::{Fault, Node};
use bytes::Bytes;
use http::{HeaderMap, Method, Response, StatusCode};
use messenger_proto::asset::AssetId;

/// A complete or partial upload.
#[derive(Debug, Clone, Default)]
pub struct FakeFile {
    /// The size that the client declared, in bytes.
    pub size: usize,
    /// The bytes that have been received.
    pub bytes: Vec<u8>,
}

fn number(headers: &HeaderMap, name: &str) -> usize {
    headers[name].to_str().unwrap().parse().unwrap()
}

fn standing(status: StatusCode, id: &str, file: &FakeFile) -> Answer {
    let mut answer = Response::new(body(Bytes::new()));
    *answer.status_mut() = status;
    let headers = answer.headers_mut();
    headers.insert("upload-offset", file.bytes.len().into());
    headers.insert("location", format!("/v1/media/{id}").parse().unwrap());
    answer
}

/// Of an answer that is lost, half of the bytes had come.
pub(super) fn upload(node: &Node, method: &Method, id: Option<&str>, headers: &HeaderMap, bytes: &[u8]) -> Answer {
    let fault = if matches!(*method, Method::POST | Method::PATCH) { node.rest_fault() } else { None };
    if let Some(Fault::Refuse(status, code)) = fault {
        return problem(status, code);
    }
    let mut memory = node.memory.lock().unwrap();
    let Some(id) = id else {
        let id = AssetId(memory.files.len() as u128 + 1).to_string();
        let file = FakeFile { size: number(headers, "upload-length"), bytes: Vec::new() };
        memory.files.insert(id.clone(), file.clone());
        return standing(StatusCode::CREATED, &id, &file);
    };
    if *method == Method::DELETE {
        memory.files.remove(id);
    }
    let Some(file) = memory.files.get_mut(id) else { return problem(404, "not_found") };
    if *method == Method::PATCH {
        if number(headers, "upload-offset") != file.bytes.len() {
            return problem(409, "conflict");
        }
        let come = if fault.is_some() { bytes.len() / 2 } else { bytes.len() };
        file.bytes.extend_from_slice(&bytes[..come]);
        assert!(file.bytes.len() <= file.size, "more than was announced");
        if fault.is_some() {
            return lost();
        }
    }
    standing(StatusCode::NO_CONTENT, id, file)
}

pub(super) fn download(node: &Node, id: &str, headers: &HeaderMap) -> Answer {
    match node.rest_fault() {
        Some(Fault::Refuse(status, code)) => return problem(status, code),
        Some(_) => return lost(),
        None => {}
    }
    let memory = node.memory.lock().unwrap();
    let Some(file) = memory.files.get(id).filter(|file| file.size == file.bytes.len()) else {
        return problem(404, "not_found");
    };
    let range = headers["range"].to_str().unwrap().strip_prefix("bytes=").unwrap();
    let (first, last) = range.split_once('-').unwrap();
    let (first, end) = (first.parse::<usize>().unwrap(), last.parse::<usize>().unwrap() + 1);
    if first >= file.size {
        return problem(416, "range_not_satisfiable");
    }
    let mut answer = Response::new(body(file.bytes[first..end.min(file.size)].to_vec()));
    *answer.status_mut() = StatusCode::PARTIAL_CONTENT;
    answer
}
