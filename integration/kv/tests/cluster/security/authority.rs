//! Issues certificates.

use std::fs;
use std::time::{Duration, SystemTime};

use anyhow::Result;
use hollowcast_kv_client::{Channels, Client, Options, Tls, TlsFiles};
use hollowcast_kv_trials::{Cluster, Layout};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, IsCa, KeyPair};
use tempfile::TempDir;

pub(super) const DAY: Duration = Duration::from_hours(24);

const ACCESS: &str = "[access]
peers = ['node1', 'node2', 'node3', 'proxy']
clients = [
    { name = 'operator', administer = ['*'] },
    { name = 'buyer', administer = ['prices'] },
    { name = 'shop', read = ['prices'], write = ['default'] },
    { name = 'feed', feed = ['default'] },
]";

pub(super) struct Authority {
    issuer: CertifiedIssuer<'static, KeyPair>,
    folder: TempDir,
}

impl Authority {
    /// Creates an authority with a certificate for each name in `[access]`, and for a stranger.
    pub(super) fn new() -> Result<Self> {
        let mut parameters = CertificateParams::default();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let issuer = CertifiedIssuer::self_signed(parameters, KeyPair::generate()?)?;
        let authority = Self { issuer, folder: TempDir::new()? };
        for name in ["node1", "node2", "node3", "proxy", "operator", "buyer", "shop", "feed", "stranger"] {
            authority.issue(name, SystemTime::now() + DAY)?;
        }
        fs::write(authority.files("").ca, authority.issuer.pem())?;
        Ok(authority)
    }

    pub(super) fn issue(&self, name: &str, expires_at: SystemTime) -> Result<()> {
        let mut parameters = CertificateParams::new([name.to_owned(), "127.0.0.1".to_owned()])?;
        parameters.not_after = expires_at.into();
        let (key, files) = (KeyPair::generate()?, self.files(name));
        fs::write(files.certificate, parameters.signed_by(&key, &self.issuer)?.pem())?;
        Ok(fs::write(files.key, key.serialize_pem())?)
    }

    pub(super) fn files(&self, name: &str) -> TlsFiles {
        let file = |name, extension| self.folder.path().join(name).with_extension(extension);
        TlsFiles { ca: file("ca", "crt"), certificate: file(name, "crt"), key: file(name, "key") }
    }

    /// The options of the command line for a certificate.
    pub(super) fn flags(&self, name: &str) -> [String; 3] {
        self.paths(name).map(|(key, path)| format!("--tls-{key}={path}"))
    }

    /// The tables `[tls]` and `[access]`.
    pub(super) fn configuration(&self, name: &str) -> String {
        self.paths(name).map(|(key, path)| format!("tls.{key} = '{path}'\n")).concat() + ACCESS
    }

    fn paths(&self, name: &str) -> [(&str, String); 3] {
        let TlsFiles { ca, certificate, key } = self.files(name);
        [("ca", ca), ("certificate", certificate), ("key", key)]
            .map(|(key, path)| (key, path.display().to_string()))
    }

    /// Starts a cluster of one shard, whose client is the operator.
    pub(super) async fn cluster(&self, nodes: u32) -> Result<Cluster> {
        let configuration = self.configuration("OWN_NAME");
        let of_node = move |id| configuration.replace("OWN_NAME", &format!("node{id}"));
        Layout::new(nodes, 1)
            .configure_each(of_node)
            .client_options(options(self.files("operator"))?)
            .start()
            .await
    }
}

pub(super) fn options(files: TlsFiles) -> Result<Options> {
    Ok(Options { channels: Channels::with_tls(Tls::open(files)?), ..Options::default() })
}

pub(super) async fn connect(address: impl ToString, files: TlsFiles) -> Result<Client> {
    Ok(Client::connect_with([address], options(files)?).await?)
}
