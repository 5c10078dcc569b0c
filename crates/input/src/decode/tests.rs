use std::io::Write as _;

use rstest::rstest;

use super::*;

const TEXT: &str = "{\"name\": \"Größe 🦀\"}\r\n";

/// The text in UTF-16, with a byte-order mark.
fn utf16(to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    ["\u{feff}", TEXT].concat().encode_utf16().flat_map(to_bytes).collect()
}

fn gzip(text: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text).unwrap();
    encoder.finish().unwrap()
}

#[rstest]
#[case::plain(TEXT.into())]
#[case::byte_order_mark(["\u{feff}", TEXT].concat().into_bytes())]
#[case::utf16_of_windows(utf16(u16::to_le_bytes))]
#[case::utf16_big_endian(utf16(u16::to_be_bytes))]
fn every_encoding_gives_the_same_text(#[case] bytes: Vec<u8>) {
    let compressed = [gzip(&bytes), zstd::encode_all(&*bytes, 1).unwrap()];
    for data in [vec![bytes], compressed.into()].concat() {
        let mut text = String::new();
        decode(Cursor::new(data)).unwrap().read_to_string(&mut text).unwrap();
        assert_eq!(text, TEXT);
    }
}

#[rstest]
#[case::empty(b"")]
#[case::one_byte(b"a")]
#[case::a_packet_capture(b"\xd4\xc3\xb2\xa1\x02\x00\x04\x00")]
#[case::a_zip_archive(b"PK\x03\x04\x14\x00")]
#[case::utf16_without_a_mark(b"a\0:\0 \0b\0")]
#[case::latin_1(b"a: Gr\xf6\xdfe\n")]
fn other_data_stays_as_it_is(#[case] bytes: &'static [u8]) {
    let mut read = Vec::new();
    decode(bytes).unwrap().read_to_end(&mut read).unwrap();
    assert_eq!(read, bytes);
}

#[rstest]
#[case::gzip(gzip(TEXT.as_bytes()), 12)]
#[case::zstd(zstd::encode_all(TEXT.as_bytes(), 1).unwrap(), 8)]
fn truncated_data_is_an_error_of_the_reader(#[case] mut bytes: Vec<u8>, #[case] length: usize) {
    bytes.truncate(length);
    let error = decode(Cursor::new(bytes)).unwrap().read_to_end(&mut Vec::new()).unwrap_err();
    assert_eq!(error.kind(), io::ErrorKind::UnexpectedEof);
}
