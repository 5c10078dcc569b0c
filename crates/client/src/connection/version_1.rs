//! A client with an X.509 certificate of version 1, as `MicroK8s` and `openssl x509 -req` issue them.
//!
//! The API server accepts it. rustls only fails when it parses the certificate to compare it with
//! the key (<https://github.com/rustls/rustls/issues/2364>), and kube has no way around that.

use std::sync::Arc;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use http::{HeaderValue, Uri};
use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::client::legacy::connect::{Connect, HttpConnector};
use hyper_util::rt::TokioExecutor;
use kube::client::{Body, ConfigExt as _, RustlsTlsError};
use kube::config::AuthInfo;
use kube::{Client, Config};
use percent_encoding::percent_decode_str;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use serde_json::json;
use tower::{BoxError, ServiceBuilder};

/// Whether kube failed because rustls did not parse the client's certificate.
pub(super) fn is_cause_of(error: &kube::Error) -> bool {
    matches!(
        error,
        kube::Error::RustlsTls(RustlsTlsError::InvalidPrivateKey(
            rustls::Error::InvalidCertificate(_)
        ))
    )
}

/// A client that sends its certificate unparsed, and verifies the server as usual. `None` if the
/// configuration is not valid for another reason.
pub(super) fn client(mut config: Config) -> Option<Client> {
    let (chain, key) = take_identity(&mut config.auth_info)?;
    let mut tls = config.rustls_client_config().ok()?;
    let key = tls.crypto_provider().key_provider.load_private_key(key).ok()?;
    tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(CertifiedKey::new(chain, key)));

    let mut direct = HttpConnector::new();
    direct.enforce_http(false);
    direct.set_connect_timeout(config.connect_timeout);
    let Some(proxy) = config.proxy_url.clone() else {
        return build(&config, secure(&config, tls, direct)?);
    };
    if proxy.scheme_str() == Some("socks5") {
        return build(&config, secure(&config, tls, SocksV5::new(proxy, direct))?);
    }
    let login = proxy_login(&proxy);
    let mut tunnel = Tunnel::new(proxy, secure(&config, tls.clone(), direct)?);
    if let Some(login) = login {
        tunnel = tunnel.with_auth(login);
    }
    build(&config, secure(&config, tls, tunnel)?)
}

/// Removes the certificates and the key from `user`, and returns them.
fn take_identity(
    user: &mut AuthInfo,
) -> Option<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)> {
    let read = |data: Option<&str>, path: Option<String>| match data {
        Some(data) => BASE64_STANDARD.decode(data).ok(),
        None => std::fs::read(path?).ok(),
    };
    let fields = json!(user);
    let chain = read(fields["client-certificate-data"].as_str(), user.client_certificate.take())?;
    let key = read(fields["client-key-data"].as_str(), user.client_key.take())?;
    (user.client_certificate_data, user.client_key_data) = (None, None);
    let chain = CertificateDer::pem_slice_iter(&chain).collect::<Result<_, _>>().ok()?;
    Some((chain, PrivateKeyDer::from_pem_slice(&key).ok()?))
}

fn secure<C>(config: &Config, tls: rustls::ClientConfig, inner: C) -> Option<HttpsConnector<C>> {
    let mut builder = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
    if let Some(name) = config.tls_server_name.clone() {
        builder =
            builder.with_server_name_resolver(FixedServerNameResolver::new(name.try_into().ok()?));
    }
    Some(builder.enable_http1().wrap_connector(inner))
}

fn proxy_login(proxy: &Uri) -> Option<HeaderValue> {
    let (login, _) = proxy.authority()?.as_str().rsplit_once('@')?;
    let login: Vec<u8> = percent_decode_str(login).collect();
    format!("Basic {}", BASE64_STANDARD.encode(login)).try_into().ok()
}

fn build(
    config: &Config,
    connector: impl Connect + Clone + Send + Sync + 'static,
) -> Option<Client> {
    let http = hyper_util::client::legacy::Builder::new(TokioExecutor::new());
    let service = ServiceBuilder::new()
        .layer(config.base_uri_layer())
        .option_layer(config.auth_layer().ok()?)
        .layer(config.extra_headers_layer().ok()?)
        .map_err(BoxError::from)
        .service(http.build::<_, Body>(connector));
    Some(Client::new(service, config.default_namespace.clone()))
}
