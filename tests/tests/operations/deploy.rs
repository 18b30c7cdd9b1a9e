//! Tests of the deployment files: every setting, flag, port and metric in them exists.

use messenger_tests::cluster::operators::bearer;
use messenger_tests::cluster::{Cluster, Size, binary, ports, process};
use messenger_tests::device::unique;
use messenger_tests::http::{raw, status_of};
use messenger_tests::missing;
use messenger_tests::{wait, workspace, yaml};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Output, Stdio};
use std::time::Duration;

pub(crate) fn shipped(path: &str) -> String {
    let path = workspace::root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn messenger(environment: &[(String, String)], arguments: &[&str]) -> Output {
    let environment = environment.iter().map(|(name, value)| (name, value));
    Command::new(binary::messenger()).args(arguments).env_clear().envs(environment).output().expect("the binary starts")
}

/// What `config print` says of a configuration that `config check` finds good.
fn in_force(file: &Path, environment: &[(String, String)]) -> toml::Table {
    let file = file.to_str().expect("UTF-8");
    let checked = messenger(environment, &["config", "check", "--config", file]);
    assert!(checked.status.success(), "{environment:?} {checked:?}");
    let printed = messenger(environment, &["config", "print", "--config", file]);
    let text = String::from_utf8(printed.stdout).expect("it is UTF-8");
    text.parse().unwrap_or_else(|error| panic!("{error} in {text}"))
}

/// Fails unless the binary takes these arguments.
fn takes(arguments: &[&str]) {
    let arguments: Vec<&str> = arguments.iter().copied().chain(["--help"]).collect();
    let output = messenger(&[], &arguments);
    assert!(output.status.success(), "{output:?}");
}

/// The variables of the environment that a file sets for nodes are all ones that `serve` knows, or operators' commands.
fn are_known<'a>(variables: impl IntoIterator<Item = &'a str>) {
    let help = |arguments: &[&str]| String::from_utf8(messenger(&[], arguments).stdout).expect("it is UTF-8");
    let help = [&["serve", "--help"][..], &["cluster", "status", "--help"], &["health", "--help"]].map(help).concat();
    for name in variables {
        assert!(help.contains(&format!("[env: {name}=")), "{name} is no setting of a node");
    }
}

const SECRET: &str = "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=";

/// Another one for each name.
fn secret_of(name: &str) -> String {
    SECRET.replacen("MDEy", &name[..4], 1)
}

pub(crate) fn strings(value: &Value) -> Vec<&str> {
    value.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
}

/// The environment of a service, with the places of a container where they are in this test.
pub(crate) fn of_service(service: &Value, here: impl Fn(&str) -> String) -> Vec<(String, String)> {
    let own = service["environment"].as_object().into_iter().flatten();
    own.map(|(name, value)| (name.clone(), here(value.as_str().expect("it is text")))).collect()
}

/// Lays out the files of the compose cluster in a directory, as its containers see them, and has the service that does so make the
/// secrets, several times at once.
pub(crate) fn first_start(directory: &Path, compose: &Value, here: impl Fn(&str) -> String) {
    for file in ["node.toml", "keys/dev.json", "keys/operators.json"] {
        let path = directory.join("messenger").join(file);
        fs::create_dir_all(path.parent().expect("it lies below")).expect("it is writable");
        fs::write(path, shipped(&format!("deploy/compose/{file}"))).expect("it is writable");
    }
    let secrets = directory.join("messenger/secrets");
    fs::create_dir(&secrets).expect("it is writable");
    let arguments: Vec<String> =
        strings(&compose["services"]["make-secrets"]["command"]).into_iter().map(&here).collect();
    let start = || {
        let mut command = Command::new(binary::messenger());
        command.args(&arguments).env_clear().stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.spawn().expect("the binary starts")
    };
    let starts = [(); 4].map(|()| start());
    let said = starts.map(|child| child.wait_with_output().expect("it ends"));
    assert!(said.iter().all(|output| output.status.success()), "{said:?}");
    let said = said.map(|output| String::from_utf8(output.stdout).expect("it is UTF-8")).concat();
    let read = || {
        let files = fs::read_dir(&secrets).expect("it is there").map(|entry| entry.expect("it is readable").path());
        let all: BTreeMap<PathBuf, String> =
            files.map(|path| (path.clone(), fs::read_to_string(path).expect("it is readable"))).collect();
        all
    };
    let made = read();
    assert_eq!(made.len(), 4, "{made:?}");
    for (path, secret) in &made {
        let name = path.file_name().expect("it has a name").display();
        assert_eq!(said.matches(&format!("messenger/secrets/{name} was created")).count(), 1, "{said}");
        assert!(secret.trim().len() >= 40 && !said.contains(secret.trim()), "{said}");
        let permissions = fs::metadata(path).expect("it is there").permissions().mode() & 0o777;
        // Prometheus is another user of the group.
        let shared = if path.ends_with("prometheus") { 0o040 } else { 0 };
        assert_eq!(permissions & !shared, 0o600, "{}", path.display());
    }
    let again = start().wait_with_output().expect("it ends");
    assert!(again.status.success() && read() == made, "a second start makes none anew");
}

#[test]
fn the_compose_file_makes_three_nodes_in_three_zones_and_their_secrets() {
    let compose = &yaml::documents(&shipped("docker-compose.yml"))[0];
    let directory = tempfile::tempdir().expect("a temporary directory");
    let here = |text: &str| text.replace("/etc/", &format!("{}/", directory.path().display()));
    first_start(directory.path(), compose, here);
    let config = directory.path().join("messenger/node.toml");
    let image = shipped("Dockerfile");
    assert_eq!(compose["services"]["node-1"]["build"]["args"]["BUILD_PROFILE"], "${BUILD_PROFILE:-dev}");
    assert!(image.contains("\nARG BUILD_PROFILE=release\n") && image.contains("\nARG PGO=0\n"), "{image}");
    for (node, name) in (1..=3).zip(["node-1", "node-2", "node-3"]) {
        let service = &compose["services"][name];
        // Several that build the same image at once get in each other's way.
        assert_eq!(service["build"]["context"].as_str(), (node == 1).then_some("."), "{name}");
        assert_eq!(
            (service["image"].as_str(), service["stop_grace_period"].as_str()),
            (Some("messenger:compose"), Some("1m")),
            "{name}"
        );
        assert_eq!(service["depends_on"]["make-secrets"]["condition"], "service_completed_successfully", "{name}");
        let environment = of_service(service, here);
        are_known(environment.iter().map(|(name, _)| name.as_str()));
        let listen = vec![("MESSENGER_LISTEN_IP".into(), "0.0.0.0".into())];
        let table = in_force(&config, &[environment.clone(), listen].concat());
        assert_eq!(table["node"]["id"].as_integer(), Some(node));
        assert_eq!(table["cluster"]["bootstrap"].as_bool(), Some(node == 1));
        let mounted = format!("{name}:/var/lib/messenger");
        assert!(strings(&service["volumes"]).contains(&mounted.as_str()), "{service}");
        for port in strings(&service["ports"]) {
            let inside = port.rsplit(':').next().expect("it names a port");
            assert!(port.starts_with("127.0.0.1:") && image.contains(inside), "{port}");
        }
        // As the comments say to do in a container.
        let token = messenger(&environment, &["token", "alice"]);
        assert!(token.status.success(), "{token:?}");
    }
    // What is mounted is there, and nodes can't change the secrets.
    let services = compose["services"].as_object().expect("it has services");
    for (name, service) in services {
        for volume in strings(&service["volumes"]) {
            let from = volume.split(':').next().expect("it has a source");
            let there = if from.starts_with("./") {
                workspace::root().join(from).exists()
            } else {
                compose["volumes"].get(from).is_some()
            };
            assert!(there, "{volume}");
            assert!(from != "secrets" || volume.ends_with(":ro") || name == "make-secrets", "{name}: {volume}");
        }
    }
    // A volume that is new belongs to the user of the image, who is to write there.
    assert!(image.contains("\nCOPY --from=build --chown=10001:10001 /out/secrets /etc/messenger/secrets\n"));
    assert_eq!(compose["services"]["prometheus"]["user"], "65534:10001", "it reads its credential as one of the group");
    let scraped = &yaml::documents(&shipped("deploy/prometheus/prometheus.yml"))[0]["scrape_configs"][0];
    assert_eq!(scraped["authorization"]["credentials_file"], "/run/messenger/prometheus");
}

#[test]
fn the_image_runs_a_node_that_is_not_root_and_needs_no_shell() {
    let image = shipped("Dockerfile");
    let stage = image.rsplit("\nFROM ").next().expect("it has a stage");
    assert!(stage.contains("\nUSER 10001:10001\n") && stage.contains("\nSTOPSIGNAL SIGTERM\n"), "{stage}");
    assert!(stage.contains(" ca-certificates "), "the nightly backup reaches no store: {stage}");
    let json = |instruction: &str| -> Vec<String> {
        let list = stage.lines().find_map(|line| line.strip_prefix(instruction));
        let list = list.unwrap_or_else(|| panic!("no {instruction} in {stage}"));
        serde_json::from_str(list).unwrap_or_else(|error| panic!("{instruction} is no list: {error}"))
    };
    let (entry, command) = (json("ENTRYPOINT "), json("CMD "));
    assert_eq!(entry, ["messenger"]);
    takes(&command.iter().map(String::as_str).collect::<Vec<_>>());
    let (_, probe) =
        stage.split_once("HEALTHCHECK ").and_then(|(_, rest)| rest.split_once(" CMD ")).expect("it has a probe");
    let probe: Vec<String> = serde_json::from_str(probe.lines().next().expect("it has a line")).expect("it is a list");
    assert_eq!(probe.first().map(String::as_str), Some("messenger"));
    takes(&probe.iter().skip(1).map(String::as_str).collect::<Vec<_>>());
    are_known(["MESSENGER_CONFIG", "MESSENGER_LISTEN_IP", "MESSENGER_LOG_FORMAT"]);
}

/// The environment of a container, in a pod of this name.
pub(crate) fn of_pod(container: &Value, pod: &str) -> Vec<(String, String)> {
    let variables = container["env"].as_array().expect("it has an environment");
    let value = |variable: &Value| variable["value"].as_str().unwrap_or(pod).replace("$(POD_NAME)", pod);
    variables
        .iter()
        .map(|variable| (variable["name"].as_str().expect("it has a name").to_owned(), value(variable)))
        .collect()
}

/// The resources of the Helm chart with every option enabled, or `None` if the test is skipped.
pub(crate) fn rendered_chart() -> Option<Vec<Value>> {
    let rendered = Command::new("helm")
        .args(["template", "messenger", ".", "--values", "ci/all-values.yaml", "--kube-version", "1.34.0"])
        .current_dir(workspace::root().join("deploy/helm/messenger"))
        .output();
    let Ok(output) = rendered else {
        missing::skip("helm is not installed (run .ci/helm-tools)");
        return None;
    };
    assert!(output.status.success(), "{output:?}");
    Some(yaml::documents(&String::from_utf8_lossy(&output.stdout)))
}

/// Writes the files that cert-manager would issue for the chart's `Certificate`. The wildcard is expanded to four node ids.
pub(crate) fn issue(directory: &str, certificate: &Value, cluster: &str) {
    let names = strings(&certificate["spec"]["dnsNames"]);
    let expanded: BTreeSet<String> =
        names.iter().flat_map(|name| ["node-2", "node-3", "node-4"].map(|node| name.replace('*', node))).collect();
    let hosts = expanded.into_iter().collect::<Vec<_>>().join(",");
    let authority = messenger(&[], &["cert", "ca", "--dir", directory]);
    let leaf =
        messenger(&[], &["cert", "node", "--dir", directory, "--cluster", cluster, "--node", "1", "--host", &hosts]);
    assert!(authority.status.success() && leaf.status.success(), "{authority:?} {leaf:?}");
    let directory = Path::new(directory);
    for (from, to) in [("ca.pem", "ca.crt"), ("node-1.pem", "tls.crt"), ("node-1.key", "tls.key")] {
        fs::rename(directory.join(from), directory.join(to)).expect("it is writable");
    }
}

#[test]
fn the_chart_configures_each_pod_as_a_node() {
    let Some(documents) = rendered_chart() else { return };
    let one = |kind: &str| {
        let found: Vec<&Value> = documents.iter().filter(|document| document["kind"] == kind).collect();
        assert_eq!(found.len(), 1, "{kind}");
        found[0]
    };
    let directory = tempfile::tempdir().expect("a temporary directory");
    let here = |text: &str| text.replace("/etc/", &format!("{}/", directory.path().display()));
    let settings = PathBuf::from(here("/etc/messenger"));
    fs::create_dir(&settings).expect("it is writable");
    let files = one("ConfigMap")["data"].as_object().expect("it has files");
    for (name, text) in files {
        fs::write(settings.join(name), here(text.as_str().expect("it is text"))).expect("it is writable");
    }
    let keys = PathBuf::from(here("/etc/messenger-keys"));
    fs::create_dir_all(&keys).expect("it is writable");
    for name in ["hs256", "encryption-key", "join"] {
        fs::write(keys.join(name), secret_of(name)).expect("it is writable");
    }
    let operators = keys.join("operators.json");
    let made = messenger(&[], &["credential", "dana", "--role", "full", "--file", operators.to_str().expect("UTF-8")]);
    assert!(made.status.success(), "{made:?}");

    let set = one("StatefulSet");
    let pod = &set["spec"]["template"]["spec"];
    let container = &pod["containers"][0];
    takes(&strings(&container["args"]));
    are_known(of_pod(container, "x").iter().map(|(name, _)| name.as_str()).filter(|name| *name != "POD_NAME"));
    assert_eq!(pod["enableServiceLinks"], false, "variables of services would be taken for settings");
    assert!(pod["terminationGracePeriodSeconds"].as_u64().is_some_and(|seconds| seconds >= 60));
    let listens: BTreeSet<u64> =
        container["ports"].as_array().into_iter().flatten().filter_map(|port| port["containerPort"].as_u64()).collect();
    let replicas = set["spec"]["replicas"].as_i64().expect("a number");
    let headless =
        documents.iter().find(|document| document["spec"]["clusterIP"] == "None").expect("a headless service");
    assert_eq!(
        (&headless["metadata"]["name"], &headless["spec"]["publishNotReadyAddresses"]),
        (&set["spec"]["serviceName"], &true.into())
    );
    let shared: toml::Table = files["node.toml"].as_str().expect("it is text").parse().expect("it is TOML");
    // A proxy can claim any address for its clients. The chart cannot know which pods are proxies: a range such as
    // 10.0.0.0/8 would be every pod.
    assert_eq!(shared.get("proxies"), None);
    issue(&here("/etc/messenger-tls"), one("Certificate"), shared["cluster"]["id"].as_str().expect("it is text"));
    for index in 0..=replicas {
        let name = format!("messenger-{index}");
        let environment = of_pod(container, &name);
        let table = in_force(&settings.join("node.toml"), &environment);
        let host = format!("messenger-{index}.{}:", headless["metadata"]["name"].as_str().expect("a name"));
        let own = if index < replicas {
            assert_eq!(table["node"]["id"].as_integer(), Some(index + 1));
            table["cluster"]["nodes"][usize::try_from(index).expect("it is small")].clone()
        } else {
            assert!(!table["node"].as_table().expect("a table").contains_key("id"), "one that joins");
            table["node"].clone()
        };
        let addresses = ["client_addr", "peer_addr", "admin_addr"].map(|name| own[name].as_str().expect("it is text"));
        let found = addresses.map(|address| address.strip_prefix(&host).unwrap_or_else(|| panic!("{address}")));
        assert_eq!(found.iter().map(|port| port.parse().expect("a port")).collect::<BTreeSet<u64>>(), listens);
    }
}

#[test]
fn the_backup_job_is_what_the_binary_takes() {
    let Some(documents) = rendered_chart() else { return };
    let job = documents.iter().find(|document| document["kind"] == "CronJob").expect("it is there");
    let pod = &job["spec"]["jobTemplate"]["spec"]["template"];
    assert_eq!(pod["metadata"]["labels"]["messenger-operator"], "true", "the network policy asks for it");
    for container in [&pod["spec"]["initContainers"][0], &pod["spec"]["containers"][0]] {
        takes(&strings(&container["args"]));
        let help = messenger(&[], &[&strings(&container["args"])[..], &["--help"]].concat()).stdout;
        let is_own = |name: &str| String::from_utf8_lossy(&help).contains(&format!("[env: {name}="));
        are_known(of_pod(container, "x").iter().map(|(name, _)| name.as_str()).filter(|name| !is_own(name)));
    }
}

/// The names of metrics in a text.
fn metrics_in(text: &str) -> BTreeSet<String> {
    let words = text.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_'));
    words.filter(|word| word.starts_with("messenger_")).map(str::to_owned).collect()
}

/// Gives a node that has no peers a certificate to show them, and a place for backups: some metrics are about those.
fn complete(cluster: &Cluster) {
    let id = fs::read_to_string(cluster.data().join("cluster-id")).expect("dev keeps it");
    let made = cluster.messenger(&["cert", "ca", "--dir", "tls"]);
    let node = cluster.messenger(&["cert", "node", "--dir", "tls", "--cluster", id.trim(), "--node", "1"]);
    assert!(made.status.success() && node.status.success(), "{made:?} {node:?}");
    let file = |name: &str| cluster.directory().join("tls").join(name).display().to_string();
    let (ca, cert, key) = (file("ca.pem"), file("node-1.pem"), file("node-1.key"));
    let text = fs::read_to_string(cluster.config(1)).expect("it is there");
    let text = format!(
        "{text}\n[tls.peer]\nca = '{ca}'\ncert = '{cert}'\nkey = '{key}'\n[backup]\nplace = 'backups'\ncontinuous = true\n"
    );
    fs::write(cluster.config(1), text).expect("it is writable");
    cluster.kill(1);
    cluster.restart(1);
}

#[tokio::test]
async fn every_metric_of_rules_and_dashboards_is_one_of_a_running_node() {
    let cluster = Cluster::start(Size { nodes: 1, shards: 2 });
    complete(&cluster);
    // The LDAP metrics need a directory. This one does not speak LDAP, but its failed synchronization still counts as a job run.
    let password = cluster.directory().join("ldap-password");
    fs::write(&password, "secret").expect("it is writable");
    cluster.use_ldap(&serde_json::json!({
        "urls": [format!("ldaps://{}", cluster.client_addr(1))],
        "bind_dn": "cn=reader",
        "bind_password_file": password,
        "user_base_dn": "ou=people",
        "timeout_seconds": 1,
    }));
    // Some metrics appear only after the first message.
    let alice = cluster.device(1, &unique("alice"), "phone");
    let thread = alice.one_to_one(&unique("bob")).await;
    let _sent = alice.send(&thread, "hello").await;
    let dashboard: Value =
        serde_json::from_str(&shipped("deploy/grafana/dashboards/messenger.json")).expect("it is JSON");
    let rules = shipped("deploy/prometheus/rules.yml");
    let mut wanted = metrics_in(&rules);
    for panel in dashboard["panels"].as_array().expect("it has panels") {
        for target in panel["targets"].as_array().into_iter().flatten() {
            wanted.extend(metrics_in(target["expr"].as_str().expect("a query")));
        }
    }
    // This family has a series for each deprecated operation, and there may be none.
    let deprecated = "messenger_deprecated_requests_total";
    assert!(wanted.remove(deprecated) && shipped("node/base/src/metric_names.rs").contains(deprecated));
    // These have a series for each SAML provider. The SAML interoperability test reads them.
    for name in ["messenger_saml_certificate_expires_timestamp_seconds", "messenger_saml_metadata_failing"] {
        assert!(wanted.remove(name) && shipped("node/base/src/metric_names.rs").contains(name));
    }
    assert!(wanted.len() > 10, "{wanted:?}");
    let scrape = || {
        let credential = bearer("prometheus");
        let headers = format!("host: node\r\nauthorization: {credential}\r\nconnection: close\r\n\r\n");
        let request = format!("GET /metrics HTTP/1.1\r\n{headers}");
        let answer = raw(cluster.admin_addr(1), request.as_bytes()).expect("it answers");
        let answer = String::from_utf8(answer).expect("it is UTF-8");
        answer.split_once("\r\n\r\n").expect("it has a body").1.to_owned()
    };
    // Some are looked at every few seconds.
    let text = wait::until(&format!("all of {wanted:?} are there"), wait::PATIENCE, || {
        let text = scrape();
        let there: BTreeSet<&str> =
            text.lines().filter_map(|line| line.split(['{', ' ']).next()).filter(|name| *name != "#").collect();
        wanted.iter().all(|name| there.contains(name.as_str())).then_some(text)
    });
    let body = text.lines().filter(|line| line.starts_with('#') || line.starts_with("messenger_"));
    promtool(&["check", "metrics"], &(body.collect::<Vec<_>>().join("\n") + "\n"));
}

#[test]
fn the_alerts_pass_their_unit_tests() {
    for (command, file) in [("check", "rules.yml"), ("test", "rules_test.yml")] {
        let path = workspace::root().join("deploy/prometheus").join(file);
        promtool(&[command, "rules", path.to_str().expect("UTF-8")], "");
    }
}

#[test]
fn the_runbooks_and_recorded_series_that_monitoring_refers_to_exist() {
    let text = shipped("deploy/prometheus/rules.yml");
    let groups = yaml::documents(&text).remove(0)["groups"].take();
    let groups = groups.as_array().expect("it has groups");
    let rules: Vec<_> = groups.iter().flat_map(|group| group["rules"].as_array().expect("it has rules")).collect();
    for runbook in rules.iter().filter_map(|rule| rule["annotations"]["runbook"].as_str()) {
        assert!(workspace::root().join(runbook).is_file(), "{runbook}");
    }
    let recorded: BTreeSet<&str> = rules.iter().filter_map(|rule| rule["record"].as_str()).collect();
    let queries = shipped("deploy/grafana/dashboards/messenger.json") + &text;
    let words = queries.split(|c: char| !(c.is_ascii_alphanumeric() || c == '_' || c == ':'));
    let used: BTreeSet<&str> = words.filter(|word| word.starts_with("messenger:slo")).collect();
    assert_eq!(used, recorded);
}

/// Asks Prometheus itself, where its tool is there.
fn promtool(arguments: &[&str], input: &str) {
    let started = Command::new("promtool")
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn();
    let Ok(mut child) = started else { return missing::skip("promtool is not installed (run .ci/tools system)") };
    let mut stdin = child.stdin.take().expect("it is piped");
    stdin.write_all(input.as_bytes()).expect("it reads");
    drop(stdin);
    let output = child.wait_with_output().expect("it ends");
    assert!(output.status.success(), "{output:?}");
}

/// Blocks of commands in a page: lines that are indented by four spaces.
fn commands(page: &str) -> Vec<Vec<String>> {
    let lines = page.lines().filter_map(|line| line.strip_prefix("    ")).map(str::trim_start);
    let lines = lines
        .filter_map(|line| line.strip_prefix("messenger ").or(line.split_once("-- messenger ").map(|(_, own)| own)));
    let lines = lines.filter_map(|line| line.split(" | ").next());
    let said = lines.map(|line| line.split("  #").next().unwrap_or(line).trim());
    said.map(|line| line.split_whitespace().take_while(|word| *word != ">").map(str::to_owned).collect()).collect()
}

/// The Markdown files in a folder and its subfolders.
fn pages_in(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).expect("the folder exists").flatten().map(|entry| entry.path());
    let files = paths.flat_map(|path| if path.is_dir() { pages_in(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|end| end == "md")).collect()
}

#[test]
fn every_command_of_the_runbooks_is_one_of_the_binary() {
    let mut seen = 0;
    for path in pages_in(&workspace::root().join("docs")) {
        let page = fs::read_to_string(&path).expect("it is readable");
        for command in commands(&page) {
            takes(&command.iter().map(String::as_str).collect::<Vec<_>>());
            seen += 1;
        }
        // Every link outside a code block has a target.
        let prose: String = page.split("```").step_by(2).collect();
        for target in prose.split("](").skip(1).filter_map(|rest| rest.split(')').next()) {
            let file = target.split('#').next().unwrap_or(target);
            let there = file.is_empty() || file.starts_with("https://") || path.with_file_name(file).exists();
            assert!(there, "{target} in {}", path.display());
        }
    }
    assert!(seen > 15, "{seen} commands were found");
}

/// The crate of the workspace with this name, as its manifest says.
fn crate_named(name: &str) -> Option<toml::Table> {
    let manifest = |path: &str| shipped(path).parse::<toml::Table>().expect("it is TOML");
    let members = manifest("Cargo.toml")["workspace"]["members"].clone();
    let members = members.as_array().expect("it is a list").iter().filter_map(toml::Value::as_str);
    let mut crates = members.map(|member| manifest(&format!("{member}/Cargo.toml")));
    crates.find(|found| found["package"]["name"].as_str() == Some(name))
}

#[test]
fn the_alerts_and_the_package_that_pages_name_are_there() {
    let rules = shipped("deploy/prometheus/rules.yml");
    let alerts: BTreeSet<&str> = rules.lines().filter_map(|line| line.trim().strip_prefix("- alert: ")).collect();
    let pages = pages_in(&workspace::root().join("docs")).into_iter();
    let pages: String = pages.map(|path| fs::read_to_string(path).expect("it is readable")).collect();
    let words = pages.split(|c: char| !c.is_ascii_alphanumeric());
    let is_alert =
        |word: &&str| word.strip_prefix("Messenger").is_some_and(|rest| rest.starts_with(char::is_uppercase));
    // Two types of the SDKs, and the user agent of link previews.
    let other_names = ["MessengerError", "MessengerException", "MessengerBot"];
    let named: BTreeSet<&str> = words.filter(is_alert).filter(|word| !other_names.contains(word)).collect();
    assert!(named.contains("MessengerBackupOld") && named.is_subset(&alerts), "{named:?} in {alerts:?}");

    let install = pages.lines().find_map(|line| line.trim().strip_prefix("cargo install ")).expect("a page has it");
    let package = install.split_whitespace().last().expect("it names a package");
    let programs = crate_named(package).and_then(|found| found.get("bin")?.as_array().cloned()).unwrap_or_default();
    assert!(programs.iter().any(|program| program["name"].as_str() == Some("messenger")), "{package}: {programs:?}");
}

/// A node of its own configuration.
struct Node {
    child: Child,
    client: SocketAddr,
}

fn start(directory: &Path, name: &str, settings: &str, arguments: &[&str], client: u16) -> Node {
    let folder = directory.join(name);
    fs::create_dir_all(&folder).expect("it is writable");
    let text = format!("{settings}\n[auth]\nkeys = \"../keys.json\"\n");
    fs::write(folder.join("node.toml"), text).expect("it is writable");
    let log = fs::File::create(folder.join("log")).expect("it is writable");
    let child = Command::new(binary::messenger())
        .args(["serve", "--config"])
        .arg(folder.join("node.toml"))
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(log)
        .spawn()
        .expect("the binary starts");
    Node { child, client: (Ipv4Addr::LOCALHOST, client).into() }
}

impl Node {
    fn wait_ready(&mut self, directory: &Path) {
        wait::until("a node is ready", Duration::from_mins(1), || {
            if let Ok(Some(status)) = self.child.try_wait() {
                panic!("it ended: {status}; see {}", directory.display());
            }
            (status_of(self.client, "/readyz") == Some(200)).then_some(())
        });
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _gone = self.child.kill();
        let _reaped = self.child.wait();
    }
}

#[test]
fn nodes_may_be_known_by_names() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let _guard = process::Guard::over(directory.path());
    let keys =
        format!(r#"{{"issuer":"i","audience":"a","keys":[{{"kid":"k","algorithm":"HS256","secret":"{SECRET}"}}]}}"#);
    fs::write(directory.path().join("keys.json"), keys).expect("it is writable");
    let base = ports::free_base(2);
    let at = |offset: u16| format!("localhost:{}", base + offset);
    let cluster = "[cluster]\nid = \"000102030405060708090a0b0c0d0e0f\"\n";
    let listed = format!(
        "[node]\ndata_dir = \"data\"\nhost = \"localhost\"\nlisten_ip = \"127.0.0.1\"\n{cluster}bootstrap = true\nshards = 2\n\
         nodes = [{{ id = 1, zone = \"a\", client_addr = \"{}\", peer_addr = \"{}\", admin_addr = \"{}\" }}]",
        at(0),
        at(100),
        at(200)
    );
    let mut first = start(directory.path(), "first", &listed, &[], base);
    first.wait_ready(directory.path());
    let newcomer = format!(
        "[node]\ndata_dir = \"data\"\nhost = \"localhost\"\nlisten_ip = \"127.0.0.1\"\nzone = \"b\"\nclient_addr = \"{}\"\npeer_addr = \
         \"{}\"\nadmin_addr = \"{}\"\n{cluster}",
        at(1),
        at(101),
        at(201)
    );
    let admin = format!("http://{}", at(200));
    let mut second = start(directory.path(), "second", &newcomer, &["--join", &admin], base + 1);
    second.wait_ready(directory.path());
    let status = messenger(&[], &["cluster", "status", "--output", "json", "--admin", &admin]);
    let status: Value = serde_json::from_slice(&status.stdout).expect("it is JSON");
    let known: Vec<&str> =
        status["nodes"].as_array().into_iter().flatten().filter_map(|node| node["peer_addr"].as_str()).collect();
    assert_eq!(known, [at(100), at(101)]);
    let ready = messenger(&[], &["health", "--url", &format!("http://{}", at(201))]);
    assert!(ready.status.success(), "{ready:?}");
}
