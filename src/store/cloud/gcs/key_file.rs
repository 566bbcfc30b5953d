//! The key file of a service account, which may be rotated while the process runs.

use std::time::Duration;

use async_trait::async_trait;
use object_store::ClientOptions;
use object_store::gcp::{GcpCredential, GcpCredentialProvider, GoogleCloudStorageBuilder as Builder};
use tokio::sync::Mutex;

use super::login::read_json;
use super::with_key;
use crate::reload::Reloadable;
use crate::store::cloud::renewing::{Lifetime, Login, RELOAD_FILE};
use crate::store::cloud::settings::Setting;
use crate::store::login::LoginError;

/// Signs tokens with the last valid key that the file had.
pub(super) struct KeyFile {
    file: Setting,
    signer: Mutex<Reloadable<GcpCredentialProvider>>,
}

impl KeyFile {
    pub(super) fn open(file: Setting) -> Result<Self, LoginError> {
        let paths = vec![file.value.clone().into()];
        let signer = Mutex::new(Reloadable::open("the service account key", paths, || signer(&file))?);
        Ok(Self { file, signer })
    }
}

#[async_trait]
impl Login for KeyFile {
    type Credential = GcpCredential;

    async fn log_in(&self) -> Result<(GcpCredential, Lifetime), LoginError> {
        let mut current = self.signer.lock().await;
        // JSON that is half written is invalid, so there is no need to wait.
        current.reload(Duration::ZERO, || signer(&self.file));
        let token = current.value().get_credential().await;
        let bearer = token.map_err(|error| LoginError::classify(error.into()))?.bearer.clone();
        Ok((GcpCredential { bearer }, Lifetime::Unknown { reload_after: RELOAD_FILE }))
    }
}

/// `object_store` offers its signer only as a part of a store. This one sends no request, so it need not load certificates.
fn signer(file: &Setting) -> Result<GcpCredentialProvider, LoginError> {
    let options = ClientOptions::new().with_no_system_certificates(true);
    let builder = Builder::new().with_bucket_name("unused").with_client_options(options);
    let store = with_key(builder, &read_json(file)?, file)?.0.build();
    let store = store.map_err(|_| file.error("has no valid private_key; create a new key"))?;
    Ok(GcpCredentialProvider::clone(store.credentials()))
}
