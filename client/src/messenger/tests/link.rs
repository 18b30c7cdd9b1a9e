//! Tests of linking devices.

use super::*;
use std::collections::BTreeMap;

#[tokio::test]
async fn offers_that_fail_count_toward_the_limit() {
    let cluster = FakeCluster::start(1).await;
    cluster.memory().data = Some(BTreeMap::new());
    let device = Device::new(&cluster, "alice");
    let mut link = device.open().await.link().await.unwrap();
    {
        // Another device requests a link too, and its lower id makes this one respond.
        let mut memory = cluster.memory();
        let data = memory.data.as_mut().unwrap();
        let request = data["link-1.phone"].clone();
        data.insert("link-1.laptop".into(), request);
        memory.faults.extend(vec![Fault::Refuse(409, "conflict"); 5]);
    }
    assert_eq!(soon(link.next()).await.unwrap_err().code(), "link_failed");
    assert_eq!(cluster.memory().faults.len(), 1);
}
