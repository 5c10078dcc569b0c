//! Where the certificates of a source are, and the watch of those in a Secret and a `ConfigMap`.

use std::path::PathBuf;

use kube::Client;
use netenf_cluster::named_object::{Content, Data, ObjectName, watch_config_map, watch_secret};
use netenf_tls::{CertificateStore, Certificates, Pem};
use tokio::sync::watch;

/// Where the certificates of a source are.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum CertificateOrigin {
    /// A folder with `tls.crt`, `tls.key` and `ca.crt`.
    Folder(PathBuf),
    /// Objects of the cluster.
    Objects(CertificateObjects),
}

/// The Secret with `tls.crt` and `tls.key`, and the object with the authorities.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CertificateObjects {
    pub(crate) secret: ObjectName,
    /// The `ConfigMap` with the authorities; `None` if they are in the Secret.
    pub(crate) authorities: Option<ObjectName>,
    /// The key of the authorities.
    pub(crate) authorities_key: String,
}

// === impl CertificateOrigin ===

impl CertificateOrigin {
    /// Starts to follow the certificates, until all clones of the result are dropped.
    pub(crate) fn open(&self, client: &Client) -> CertificateStore {
        match self.clone() {
            Self::Folder(folder) => CertificateStore::Folder(folder),
            Self::Objects(objects) => {
                let unread = format!("the Secret {} was not read yet", objects.secret);
                let (sender, latest) = watch::channel(Err(unread));
                tokio::spawn(objects.follow(client.clone(), sender));
                CertificateStore::Channel(latest)
            }
        }
    }
}

// === impl CertificateObjects ===

impl CertificateObjects {
    async fn follow(self, client: Client, latest: watch::Sender<Result<Certificates, String>>) {
        let mut secret = watch_secret(client.clone(), self.secret.clone());
        let mut authorities = match &self.authorities {
            Some(name) => watch_config_map(client, name.clone()),
            None => secret.clone(),
        };
        loop {
            let read = self.read(&secret.borrow_and_update(), &authorities.borrow_and_update());
            latest.send_if_modified(|latest| match read {
                Err(error) if latest.is_ok() => {
                    tracing::warn!(error, "the last certificates stay in use");
                    false
                }
                read => {
                    *latest = read;
                    true
                }
            });
            tokio::select! {
                changed = secret.changed() => if changed.is_err() { return },
                changed = authorities.changed() => if changed.is_err() { return },
                () = latest.closed() => return,
            }
        }
    }

    fn read(&self, secret: &Content, authorities: &Content) -> Result<Certificates, String> {
        let secret_place = format!("the Secret {}", self.secret);
        let authorities_place = match &self.authorities {
            Some(name) => format!("the ConfigMap {name}"),
            None => secret_place.clone(),
        };
        let secret = data(secret)?;
        let authorities = data(authorities)?;
        Ok(Certificates {
            chain: pem(secret, "tls.crt", &secret_place),
            key: pem(secret, "tls.key", &secret_place),
            authorities: pem(authorities, &self.authorities_key, &authorities_place),
            place: secret_place,
        })
    }
}

fn data(content: &Content) -> Result<&Data, String> {
    match content {
        Content::Found(data) => Ok(data),
        Content::Missing(cause) => Err(cause.clone()),
    }
}

fn pem(data: &Data, key: &str, place: &str) -> Pem {
    Pem { text: data.get(key).cloned(), place: format!("{key} of {place}") }
}

#[cfg(test)]
mod tests {
    use rstest::rstest;

    use super::*;

    fn found(keys: &str) -> Content {
        Content::Found(keys.split(' ').map(|key| (key.to_owned(), key.into())).collect())
    }

    #[rstest]
    #[case::one_secret(
        found("tls.crt tls.key ca.crt"),
        None,
        Ok("ca.crt of the Secret netenf/tls")
    )]
    #[case::config_map(
        found("tls.crt tls.key"),
        Some(found("ca.crt")),
        Ok("ca.crt of the ConfigMap netenf/ca")
    )]
    #[case::missing(Content::Missing("gone".to_owned()), Some(found("ca.crt")), Err("gone"))]
    fn reads_the_certificates_or_names_what_is_missing(
        #[case] secret: Content,
        #[case] map: Option<Content>,
        #[case] expected: Result<&str, &str>,
    ) {
        let name = |text: &str| text.parse::<ObjectName>().unwrap();
        let objects = CertificateObjects {
            secret: name("netenf/tls"),
            authorities: map.is_some().then(|| name("netenf/ca")),
            authorities_key: "ca.crt".to_owned(),
        };
        let certificates = objects.read(&secret, map.as_ref().unwrap_or(&secret));
        let place = certificates.map(|certificates| certificates.authorities.place);
        assert_eq!(place.as_deref().map_err(String::as_str), expected);
    }
}
