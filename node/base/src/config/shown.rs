//! Printed form of a configuration, with every default.
//!
//! Owns: writing it out, with every default.
//! Must not know: who reads it.
//! Invariants: what is written is read as the same configuration, from any directory; no secret is in it, as none is in a
//! [`Config`].

use super::Config;
use std::path::{Path, PathBuf, absolute};
use toml::{Table, Value};

fn anywhere(path: &Path) -> PathBuf {
    // Only an empty path, or no working directory, has none.
    absolute(path).unwrap_or_else(|_| path.to_owned())
}

impl Config {
    /// The files and directories that the configuration references, as absolute paths, each with its key. Storage locations
    /// (`place`) are not included.
    #[must_use]
    pub fn referenced_paths(&self) -> Vec<(&'static str, PathBuf)> {
        let mut config = self.clone();
        let forbidden = self.media.as_ref().and_then(|media| media.forbidden.as_deref());
        let forbidden = forbidden.map(|path| ("media.forbidden", anywhere(path)));
        config.paths().map(|(key, path)| (key, anywhere(path))).chain(forbidden).collect()
    }

    /// The file that says all that is in force.
    ///
    /// # Errors
    /// When a path is no text.
    pub fn shown(&self) -> Result<String, toml::ser::Error> {
        let mut config = self.clone();
        config.paths().for_each(|(_, path)| *path = anywhere(path));
        if let Some(backup) = config.backup.as_mut().filter(|backup| !backup.place.contains("://")) {
            backup.place = anywhere(Path::new(&backup.place)).to_string_lossy().into_owned();
        }
        if let Some(media) = config.media.as_mut().filter(|media| !media.place.contains("://")) {
            media.place = anywhere(Path::new(&media.place)).to_string_lossy().into_owned();
        }
        if let Some(forbidden) = config.media.as_mut().and_then(|media| media.forbidden.as_mut()) {
            *forbidden = anywhere(forbidden);
        }
        let mut table = Table::try_from(&config)?;
        // What is left out of files that are made, where it is the default.
        table.insert("audit".into(), Value::try_from(&config.audit)?);
        table.insert("consent".into(), Value::try_from(&config.consent)?);
        table.insert("features".into(), Value::try_from(&config.features)?);
        table.insert("link_previews".into(), Value::try_from(&config.link_previews)?);
        table.insert("search".into(), Value::try_from(&config.search)?);
        table.insert("threads".into(), Value::try_from(config.threads)?);
        table.insert("traces".into(), Value::try_from(&config.traces)?);
        table.insert("web".into(), Value::try_from(&config.web)?);
        table.insert("webhooks".into(), Value::try_from(&config.webhooks)?);
        if let Some(cluster) = table.get_mut("cluster").and_then(Value::as_table_mut) {
            let replace_after = Value::try_from(config.cluster.replace_after_seconds)?;
            cluster.insert("replace_after_seconds".into(), replace_after);
            cluster.insert("round_trip_ms".into(), Value::try_from(config.cluster.round_trip_ms)?);
            cluster.insert("leader_zones".into(), Value::try_from(&config.cluster.leader_zones)?);
        }
        let limits = &config.limits;
        let left_out = [
            ("store_bytes", limits.store_bytes),
            ("cores", limits.cores.into()),
            ("raft_threads", limits.raft_threads.into()),
            ("gateway_threads", limits.gateway_threads.into()),
            ("store_threads", limits.store_threads.into()),
            ("store_open_files", limits.store_open_files.into()),
            ("disk_reserve_bytes", limits.disk_reserve_bytes),
            ("erase_every_seconds", limits.erase_every_seconds.into()),
            ("background_percent", limits.background_percent.into()),
            ("moves", limits.moves.into()),
            ("moves_per_node", limits.moves_per_node.into()),
            ("move_bytes_per_second", limits.move_bytes_per_second),
            ("shard_bytes", limits.shard_bytes),
            ("shard_commands_per_second", limits.shard_commands_per_second.into()),
            ("shard_busy_seconds", limits.shard_busy_seconds.into()),
        ];
        if let Some(limits) = table.get_mut("limits").and_then(Value::as_table_mut) {
            for (name, value) in left_out {
                limits.insert(name.into(), Value::try_from(value)?);
            }
        }
        toml::to_string(&table)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Overrides;

    /// Every name of a table, with those of the tables in it.
    fn names(table: &Table, into: &mut Vec<String>) {
        for (name, value) in table {
            into.push(name.clone());
            let inner = value.as_array().into_iter().flatten().chain([value]);
            inner.filter_map(Value::as_table).for_each(|inner| names(inner, into));
        }
    }

    #[test]
    fn what_is_shown_names_every_field_and_reads_as_the_same() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("node.toml");
        let text = "[node]\nid = 1\ndata_dir = \"data\"\nlisten_ip = \"::\"\n[cluster]\nid = \"000102030405060708090a0b0c0d0e0f\"\n\
                    shards = 4\nnodes = [{ id = 1, client_addr = \"a:1\", peer_addr = \"a:2\", admin_addr = \"a:3\" }]\n\
                    [auth]\nkeys = \"keys.json\"\n[backup]\nplace = \"backups\"\noperator = \"backups.own\"\n\
                    [media]\nplace = \"media\"\n[mail]\nfrom = \"a@b\"\nhost = \"b\"\nuser = \"a\"\npassword_file = \"p\"\n\
                    [push]\ncontact = \"mailto:a@b\"\nca_certificates = \"c\"\n[push.fcm]\nservice_account = \"s\"\n\
                    [push.apns]\nkey = \"k\"\nkey_id = \"ABC123DEFG\"\nteam_id = \"DEF123GHIJ\"\ntopic = \"org.example\"\n";
        std::fs::write(&path, text).unwrap();
        let config = Config::load(&path, &Overrides::default()).unwrap();
        let shown = config.shown().unwrap();
        let other = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(other.path(), &shown).unwrap();
        assert_eq!(Config::load(other.path(), &Overrides::default()).unwrap(), config, "{shown}");
        let table: Table = shown.parse().unwrap();
        let mut all = Vec::new();
        names(&table, &mut all);
        for name in [
            "shards",
            "replace_after_seconds",
            "moves",
            "moves_per_node",
            "erase_every_seconds",
            "disk_reserve_bytes",
            "keep_days",
            "memory_bytes",
            "allow_server",
            "requests",
            "every_seconds",
            "one_in",
            "filter",
        ] {
            assert!(all.iter().any(|known| known == name), "{name} in {shown}");
        }
        assert_eq!(table["limits"].as_table().unwrap().len(), 20, "a limit that is not shown");
        // A secret has no place in the configuration itself: it would be shown.
        for name in all.iter().filter(|name| !name.ends_with("_file")) {
            let secret = ["secret", "password", "token", "private", "credential"];
            assert!(!secret.iter().any(|word| name.contains(word)), "{name}");
        }
    }
}
