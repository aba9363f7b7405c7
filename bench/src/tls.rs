//! Which addresses speak TLS, and connections to them.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::Result;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::{CertificateDer, pem::PemObject};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto::ring};

static CONNECTORS: Mutex<BTreeMap<SocketAddr, TlsConnector>> = Mutex::new(BTreeMap::new());

pub trait Stream: AsyncRead + AsyncWrite + Unpin + Send {}

impl<T: AsyncRead + AsyncWrite + Unpin + Send> Stream for T {}

/// While this exists, [`connect`] uses TLS for its address.
pub struct Https(SocketAddr);

impl Https {
    pub fn new(address: SocketAddr, ca: &Path) -> Result<Self> {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(ca)?)?;
        #[allow(deprecated, reason = "ring lacks post-quantum key exchange; handshakes are not measured")]
        let config = ClientConfig::builder_with_provider(ring::default_provider().into())
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_no_client_auth();
        CONNECTORS.lock().unwrap_or_else(PoisonError::into_inner).insert(address, Arc::new(config).into());
        Ok(Self(address))
    }
}

impl Drop for Https {
    fn drop(&mut self) {
        CONNECTORS.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.0);
    }
}

pub async fn connect(address: SocketAddr) -> io::Result<Box<dyn Stream>> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let connector = CONNECTORS.lock().unwrap_or_else(PoisonError::into_inner).get(&address).cloned();
    Ok(match connector {
        Some(connector) => Box::new(connector.connect(address.ip().into(), stream).await?),
        None => Box::new(stream),
    })
}
