//! Data of empty nodes. A node that starts from a copy generates no keys, which is most of the cost of a first start.

use super::{Cluster, archive::Archive};
use std::{
    path::Path,
    sync::{Arc, Mutex},
};

/// All images. A node that uses one holds a reference.
static IMAGES: Mutex<Vec<Arc<Image>>> = Mutex::new(Vec::new());

/// Data directory of a node after its first start. It contains the ports, so only one node at a time can use it.
pub(super) struct Image {
    ports: [u16; 2],
    archive: Archive,
}

impl Image {
    fn unused() -> Option<Arc<Self>> {
        let images = IMAGES.lock().expect("the images");
        images.iter().find(|image| Arc::strong_count(image) == 1).cloned()
    }

    async fn create() -> Arc<Self> {
        // After a shutdown that ran out of time, the next start would report a gap in the usage of APIs.
        let mut cluster = Cluster::with(1, &[("QUORATE_SHUTDOWN_SECONDS", Path::new("600"))]).await;
        let node = &mut cluster.nodes[0];
        node.stop();

        let image = Arc::new(Self { ports: [node.http.port(), node.peer], archive: Archive::of(&node.data_dir) });
        IMAGES.lock().expect("the images").push(image.clone());
        image
    }
}

impl Cluster {
    /// Like `of(1)`, but cheaper. It suits every test that is not about a node's first start.
    pub async fn single() -> Self {
        Self::from_image().await.started().await
    }

    /// Returns one stopped node that has been set up.
    pub(super) async fn from_image() -> Self {
        let image = match Image::unused() {
            Some(image) => image,
            None => Image::create().await,
        };

        let mut cluster = Self::on_ports(&image.ports, None);
        image.archive.unpack(&cluster.nodes[0].data_dir);
        cluster.nodes[0].image = Some(image);
        cluster
    }
}
