//! Draws the map of an [`Overview`](netenf_overview::Overview): as a page, and as SVG, Mermaid and DOT.
//!
//! ```text
//! Overview -> layout (dagre) -> drawing (SVG) ─┬─ svg
//!          │                                   └─ page: + data, script and style
//!          └─ diagram: Mermaid, DOT
//! ```
//!
//! The same overview gives the same bytes. Names come from a cluster and from DNS, so each format
//! escapes them. The crate is pure: no I/O and no clock.

mod diagram;
mod drawing;
mod layout;
mod page;
mod picture;
mod style;
mod wording;

pub use diagram::{dot, is_too_large_for_mermaid, mermaid};
pub use page::html;
pub use picture::svg;
pub use wording::xml as escaped_xml;
