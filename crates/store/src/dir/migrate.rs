//! What earlier releases wrote to a folder in another way. Their objects need no migration.

/// The number in the name of a revision's file, as versions up to 0.3 named it. Such a file stays
/// until its revision expires.
pub(super) fn revision_number(file_name: &str) -> Option<&str> {
    file_name.strip_suffix(".yaml")
}
