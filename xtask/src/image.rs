//! Packs the agent as a container image, without a container engine.
//!
//! The result is a tar archive of an [OCI image layout] with one layer, and has the same content as
//! the image of the `Dockerfile`. The same program and CA certificates give the same bytes.
//!
//! [OCI image layout]: https://github.com/opencontainers/image-spec/blob/v1.1.0/image-layout.md

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use flate2::Compression;
use flate2::write::GzEncoder;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tar::{EntryType, Header};

const PROGRAM: &str = "netenf-agent";

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Numeric, so that Kubernetes can check `runAsNonRoot`.
const USER: &str = "65532:65532";

const CERTIFICATES: &str = "etc/ssl/certs/ca-certificates.crt";

/// The files of an archive, by path.
type Files = BTreeMap<PathBuf, Vec<u8>>;

/// Writes the image with the statically linked `program` and the CA `certificates` to `archive`.
#[expect(clippy::print_stdout, reason = "reports the result of a command")]
pub fn write(program: &str, certificates: &str, archive: &str) -> anyhow::Result<()> {
    let read = |path: &str| fs::read(path).with_context(|| format!("cannot read {path}"));
    let (image, digest) = pack(read(program)?, read(certificates)?)?;
    fs::write(archive, image).with_context(|| format!("cannot write {archive}"))?;
    println!("{archive}: {PROGRAM}:{VERSION}@{digest}");
    Ok(())
}

/// Returns the archive and the digest of its manifest.
fn pack(program: Vec<u8>, certificates: Vec<u8>) -> anyhow::Result<(Vec<u8>, String)> {
    let architecture = architecture(&program)?;
    ensure!(
        is_static(&program) == Some(true),
        "the program needs shared libraries: build it with `make static-agent`"
    );
    ensure!(
        String::from_utf8_lossy(&certificates).contains("BEGIN CERTIFICATE"),
        "there are no CA certificates: set CA_BUNDLE to a PEM file"
    );
    let layer = to_tar(&[(PROGRAM.into(), program), (CERTIFICATES.into(), certificates)].into())?;
    let configuration = json!({
        "architecture": architecture,
        "os": "linux",
        "config": {"User": USER, "Entrypoint": [format!("/{PROGRAM}")]},
        "rootfs": {"type": "layers", "diff_ids": [digest(&layer)]},
    });
    let mut files = Files::new();
    let manifest = serde_json::to_vec(&json!({
        "schemaVersion": 2,
        "mediaType": "application/vnd.oci.image.manifest.v1+json",
        "config": add_blob(&mut files, "config.v1+json", serde_json::to_vec(&configuration)?),
        "layers": [add_blob(&mut files, "layer.v1.tar+gzip", compress(&layer)?)],
    }))?;
    let manifest_digest = digest(&manifest);
    let mut descriptor = add_blob(&mut files, "manifest.v1+json", manifest);
    descriptor["annotations"] = json!({
        "io.containerd.image.name": format!("localhost/{PROGRAM}:{VERSION}"),
        "org.opencontainers.image.ref.name": VERSION,
    });
    let index = json!({"schemaVersion": 2, "manifests": [descriptor]});
    files.insert("index.json".into(), serde_json::to_vec(&index)?);
    files.insert("oci-layout".into(), br#"{"imageLayoutVersion":"1.0.0"}"#.into());
    Ok((to_tar(&files)?, manifest_digest))
}

/// Stores `content` under its digest, and returns its descriptor.
fn add_blob(files: &mut Files, kind: &str, content: Vec<u8>) -> Value {
    let (digest, size) = (digest(&content), content.len());
    files.insert(Path::new("blobs").join(digest.replace(':', "/")), content);
    json!({"mediaType": format!("application/vnd.oci.image.{kind}"), "digest": digest, "size": size})
}

fn digest(content: &[u8]) -> String {
    format!("sha256:{:x}", Sha256::digest(content))
}

fn compress(content: &[u8]) -> std::io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(content)?;
    encoder.finish()
}

/// Archives the files and their folders: sorted, owned by root, and without times.
fn to_tar(files: &Files) -> std::io::Result<Vec<u8>> {
    let paths: BTreeSet<&Path> = files.keys().flat_map(|path| path.ancestors()).collect();
    let mut archive = tar::Builder::new(Vec::new());
    for path in paths.into_iter().filter(|path| path.file_name().is_some()) {
        let (kind, mode, content) = match files.get(path) {
            None => (EntryType::Directory, 0o755, &[][..]),
            Some(content) if path == PROGRAM => (EntryType::Regular, 0o755, &content[..]),
            Some(content) => (EntryType::Regular, 0o644, &content[..]),
        };
        let mut header = Header::new_ustar();
        header.set_entry_type(kind);
        header.set_mode(mode);
        header.set_uid(0);
        header.set_gid(0);
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, path, content)?;
    }
    archive.into_inner()
}

/// The OCI name of the architecture of a 64-bit little-endian ELF file; see `e_machine` in elf(5).
fn architecture(program: &[u8]) -> anyhow::Result<&'static str> {
    match (program.starts_with(b"\x7fELF\x02\x01"), number(program, 18, 2)) {
        (true, Some(62)) => Ok("amd64"),
        (true, Some(183)) => Ok("arm64"),
        _ => bail!("the program is not for Linux on amd64 or arm64: use the Dockerfile"),
    }
}

/// Whether no program header names a dynamic loader; `None` if the file is cut off.
fn is_static(program: &[u8]) -> Option<bool> {
    const PT_INTERP: usize = 3;
    let headers = program.get(number(program, 32, 8)?..)?;
    let (size, count) = (number(program, 54, 2)?, number(program, 56, 2)?);
    let kinds: Option<Vec<_>> = (0..count).map(|index| number(headers, index * size, 4)).collect();
    Some(!kinds?.contains(&PT_INTERP))
}

/// Reads a little-endian number.
fn number(bytes: &[u8], offset: usize, length: usize) -> Option<usize> {
    let bytes = bytes.get(offset..offset + length)?;
    Some(bytes.iter().rev().fold(0, |number, byte| number << 8 | usize::from(*byte)))
}

#[cfg(test)]
mod tests;
