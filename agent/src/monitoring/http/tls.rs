//! TLS for the details. The files are read again when they change, so a renewed certificate needs no restart.

use crate::cluster::sync::trust::certificate_and_key;
use rocketmq_agent_domain::language::Text;
use rustls::ServerConfig;
use std::{
    fs,
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::SystemTime,
};
use tokio_rustls::TlsAcceptor;

/// A certificate and its key.
#[derive(Debug)]
pub struct Tls {
    certificate: PathBuf,
    key: PathBuf,
    /// The last configuration, and when its files were written.
    made: Mutex<Option<(Written, Arc<ServerConfig>)>>,
}

type Written = [Option<SystemTime>; 2];

impl Tls {
    pub fn new((certificate, key): (PathBuf, PathBuf)) -> Self {
        Self { certificate, key, made: Mutex::default() }
    }

    /// Returns what accepts connections with the present files. While new ones cannot be used, the earlier ones count.
    ///
    /// # Errors
    /// The files cannot be used and never could.
    pub(super) fn acceptor(&self) -> Result<TlsAcceptor, Text> {
        let written = [&self.certificate, &self.key].map(|path| fs::metadata(path).and_then(|it| it.modified()).ok());
        let mut made = self.made.lock().unwrap_or_else(PoisonError::into_inner);
        let config = match &*made {
            Some((of, config)) if *of == written => config.clone(),
            earlier => match (self.config(), earlier) {
                (Ok(config), _) => Arc::new(config),
                (Err(error), Some((_, config))) => {
                    tracing::warn!("the earlier certificate stays in use: {error}");
                    config.clone()
                }
                (Err(error), None) => return Err(error),
            },
        };
        *made = Some((written, config.clone()));
        Ok(TlsAcceptor::from(config))
    }

    fn config(&self) -> Result<ServerConfig, Text> {
        let (chain, key) = certificate_and_key(&self.certificate, &self.key).map_err(|error| Text::of(&error))?;
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let config = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
        let config = config.and_then(|it| it.with_no_client_auth().with_single_cert(chain, key));
        config.map_err(|error| text!("cannot use {}: {error}", "无法使用 {}：{error}", self.certificate.display()))
    }
}
