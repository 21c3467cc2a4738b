//! The credentials of a client. A process keeps the key that it was started with, so a client tries former ones where
//! the present one is refused, and remembers which one worked.

use super::Credential;
use std::{collections::HashMap, fmt, sync::Arc};

/// Returns the former credentials, the newest first. It is called only after a refusal.
pub type Keyring = Arc<dyn Fn() -> Vec<Credential> + Send + Sync>;

#[derive(Default)]
pub(super) struct Signers {
    present: Option<Credential>,
    pub keyring: Option<Keyring>,
    /// For each address that refused the present credential: the one that it accepted, and its refusal.
    former: HashMap<String, (Credential, String)>,
}

impl fmt::Debug for Signers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Signers({:?})", self.present)
    }
}

impl Signers {
    pub fn present(&self) -> Option<Credential> {
        self.present.clone()
    }

    pub fn set(&mut self, credential: Option<Credential>) {
        if self.present != credential {
            (self.present, self.former) = (credential, HashMap::new());
        }
    }

    /// Returns the credential to try first.
    pub fn first(&self, address: &str) -> Option<Credential> {
        self.former.get(address).map(|(former, _)| former.clone()).or_else(|| self.present())
    }

    /// Records which credential an address has accepted after it had refused another one.
    pub fn learn(&mut self, address: &str, accepted: Option<Credential>, refusal: String) {
        match accepted.filter(|it| self.present.as_ref() != Some(it)) {
            Some(former) => drop(self.former.insert(address.to_owned(), (former, refusal))),
            None => self.forget(address),
        }
    }

    pub fn forget(&mut self, address: &str) {
        self.former.remove(address);
    }

    /// Returns the refusal of an address that knows the present user only with a former key.
    pub fn wrong_key(&self, address: &str) -> Option<String> {
        let (former, refusal) = self.former.get(address)?;
        (former.access_key() == self.present.as_ref()?.access_key()).then(|| refusal.clone())
    }
}
