//! Turns compressed data and UTF-16 into plain UTF-8.

use std::io::{self, Cursor, Read};

use encoding_rs_io::DecodeReaderBytesBuilder;
use flate2::read::MultiGzDecoder;

/// How many bytes identify the compression.
const MAGIC: usize = 4;

/// The size of the first read.
const FIRST_READ: usize = 64 << 10;

/// Decompresses gzip and zstd, and removes a byte-order mark. After that of UTF-16, it converts the text
/// to UTF-8.
///
/// All other bytes stay as they are, so that a parser can name the line of an invalid one.
pub fn decode(reader: impl Read + Send + 'static) -> io::Result<Box<dyn Read + Send>> {
    let bytes = decompress(reader)?;
    Ok(Box::new(DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(bytes)))
}

/// Converts only UTF-16 with a byte-order mark, for a file that is written again. UTF-8 keeps its mark.
pub fn to_utf8(reader: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).build(reader)
}

fn decompress(mut reader: impl Read + Send + 'static) -> io::Result<Box<dyn Read + Send>> {
    let beginning = read_beginning(&mut reader)?;
    let is_gzip = beginning.starts_with(&[0x1f, 0x8b]);
    let is_zstd =
        matches!(beginning[..], [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..]);
    let all = Cursor::new(beginning).chain(reader);
    Ok(if is_gzip {
        Box::new(MultiGzDecoder::new(all))
    } else if is_zstd {
        Box::new(zstd::stream::read::Decoder::new(all)?)
    } else {
        Box::new(all)
    })
}

/// The first bytes of a reader: at least [`MAGIC`], unless it ends earlier.
fn read_beginning(reader: &mut impl Read) -> io::Result<Vec<u8>> {
    let mut buffer = vec![0; FIRST_READ];
    let mut length = 0;
    while length < MAGIC {
        match reader.read(&mut buffer[length..]) {
            Ok(0) => break,
            Ok(more) => length += more,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    buffer.truncate(length);
    Ok(buffer)
}

#[cfg(test)]
mod tests;
