//! The image of the agent. It has the same content as the image of the `Dockerfile`.

use anyhow::ensure;

use crate::oci::{Archive, Compression, Image, ImageFile};

/// The name that the image gets when a container runtime imports the archive.
pub const NAME: &str = concat!("localhost/netenf-agent:", env!("CARGO_PKG_VERSION"));

/// The user and group of the agent. Numeric, so that Kubernetes can check `runAsNonRoot`.
pub const USER: &str = "65532:65532";

const CERTIFICATES: &str = "etc/ssl/certs/ca-certificates.crt";

/// Packs the statically linked `program` and the CA `certificates`.
pub fn pack(program: Vec<u8>, certificates: Vec<u8>) -> anyhow::Result<Archive> {
    let is_static = is_static(&program) == Some(true);
    let mut image = Image::new(NAME, program)?;
    ensure!(is_static, "the program needs shared libraries: build it with `make static-agent`");
    ensure!(
        String::from_utf8_lossy(&certificates).contains("BEGIN CERTIFICATE"),
        "there are no CA certificates: set CA_BUNDLE to a PEM file"
    );
    image.user = USER;
    image.files.insert(CERTIFICATES.into(), ImageFile::Data(certificates));
    image.pack(Compression::Gzip)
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
