//! `.tar.gz` archives without times and owners: the same files give the same bytes.

use std::collections::BTreeMap;
use std::io::{self, Read as _};
use std::path::PathBuf;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

pub(super) const EXECUTABLE: u32 = 0o755;
pub(super) const READABLE: u32 = 0o644;

/// The mode and content of each file.
pub(super) type Files = BTreeMap<PathBuf, (u32, Vec<u8>)>;

pub(super) fn pack(files: &Files) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    for (path, (mode, content)) in files {
        let mut header = tar::Header::new_ustar();
        header.set_entry_type(tar::EntryType::Regular);
        header.set_mode(*mode);
        header.set_uid(0);
        header.set_gid(0);
        header.set_size(content.len() as u64);
        archive.append_data(&mut header, path, content.as_slice())?;
    }
    archive.into_inner()?.finish()
}

pub(super) fn unpack(archive: &[u8]) -> io::Result<Files> {
    let mut files = Files::new();
    for entry in tar::Archive::new(GzDecoder::new(archive)).entries()? {
        let (mut entry, mut content) = (entry?, Vec::new());
        entry.read_to_end(&mut content)?;
        files.insert(entry.path()?.into_owned(), (entry.header().mode()?, content));
    }
    Ok(files)
}
