//! Data of empty nodes. A node that starts from a copy generates no keys, which is most of the cost of a first start.

use super::Cluster;
use std::{
    fs,
    path::Path,
    process::Command,
    sync::{Arc, Mutex},
};

/// All images. They are kept in memory, so that no file outlives the tests. A node that uses one holds a reference.
static IMAGES: Mutex<Vec<Arc<Image>>> = Mutex::new(Vec::new());

/// Data directory of a node after its first start. It contains the ports, so only one node at a time can use it.
pub(super) struct Image {
    ports: [u16; 2],
    archive: Vec<u8>,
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

        let packed =
            Command::new("tar").args(["-cf", "-", "."]).current_dir(&node.data_dir).output().expect("tar runs");
        assert!(packed.status.success(), "{}", String::from_utf8_lossy(&packed.stderr));

        let image = Arc::new(Self { ports: [node.http.port(), node.peer], archive: packed.stdout });
        IMAGES.lock().expect("the images").push(image.clone());
        image
    }

    fn unpack(&self, data_dir: &Path) {
        let file = data_dir.with_extension("tar");
        fs::write(&file, &self.archive).expect("written");
        fs::create_dir(data_dir).expect("created");

        let unpacked = Command::new("tar").arg("-xf").arg(file).current_dir(data_dir).status();
        assert!(unpacked.expect("tar runs").success());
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
        image.unpack(&cluster.nodes[0].data_dir);
        cluster.nodes[0].image = Some(image);
        cluster
    }
}
