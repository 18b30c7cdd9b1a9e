//! The summary that `messenger import` ends with.
//!
//! Owns: its text.
//! Must not know: how the import ran.
//! Invariants: names from an archive cannot control the terminal.

use messenger_client::integrations::Task;
use serde_json::Value;

/// The text with control characters replaced.
pub(super) fn printable(text: &str) -> String {
    text.replace(char::is_control, "\u{fffd}")
}

/// What was imported, and what was skipped and why.
pub(super) fn text(result: &Value, task: &Task) -> String {
    let count = |name: &str| result[name].as_u64().unwrap_or_default();
    let mut lines = vec![
        format!("Users:     {} created, {} matched", count("users_created"), count("users_matched")),
        format!("Threads:   {}", count("threads")),
        format!("Messages:  {} imported, {} already imported", count("messages"), count("messages_already_imported")),
        format!("Files:     {}", count("files")),
        format!("Pictures:  {} profile pictures, {} custom emoji", count("profile_pictures"), count("custom_emoji")),
    ];
    let guests: Vec<&str> = result["guests"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    if !guests.is_empty() {
        lines.push(format!("Guests:    {}", printable(&guests.join(", "))));
    }
    lines.push(String::new());
    let skipped = result["skipped"].as_array().map_or(&[][..], Vec::as_slice);
    lines.push(if skipped.is_empty() { "Nothing was skipped." } else { "Skipped or changed:" }.to_owned());
    for entry in skipped {
        let detail = printable(entry["detail"].as_str().unwrap_or_default());
        lines.push(format!("{:>8}  {detail}", entry["count"].as_u64().unwrap_or_default()));
        let examples = entry["examples"].as_array().into_iter().flatten().filter_map(Value::as_str);
        lines.extend(examples.map(|example| format!("            {}", printable(example))));
    }
    if let Some(url) = &task.url {
        lines.push(format!(
            "\nThe ids of all users and threads, and the full lists of users to review, are at {}.",
            printable(url)
        ));
    }
    lines.join("\n") + "\n"
}
