//! Opens files as people save them: compressed, or with a byte-order mark for UTF-8 or UTF-16.
//!
//! The beginning of the data decides, never the name of the file.

mod decode;
mod source;

pub use decode::{decode, to_utf8};
pub use source::Input;
