//! Finds addresses in text: `[SCHEME://][USER@]HOST[:PORT]`.
//!
//! The text may be one value, a command line, or a configuration file in any format. A host is never
//! taken from a longer word, a path, a comment or the user's part of a URL.

use crate::key::Key;

/// A host in a text.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Address {
    /// In lower case, without a dot at the end.
    pub(crate) host: String,
    pub(crate) scheme: Option<String>,
    pub(crate) port: Option<u16>,
    /// The port under a key nearby, as in `host=db port=5432`.
    pub(crate) sibling_port: Option<u16>,
    /// The nearest key or flag before it; empty if there is none.
    pub(crate) key: String,
    /// Whether it is the whole value of its key, or a whole item of a list.
    pub(crate) is_value: bool,
}

/// Commands whose arguments are a host and then a port.
const PORT_COMMANDS: [&str; 4] = ["nc", "ncat", "netcat", "telnet"];

/// Reads a text word by word.
#[derive(Default)]
struct Scanner<'a> {
    found: Vec<Address>,
    key: &'a str,
    /// Whether the next word is the value of `key`.
    expects_value: bool,
    /// The scheme of the URL whose list of hosts is being read.
    scheme: Option<&'a str>,
    /// Whether the current command is one of [`PORT_COMMANDS`].
    has_port_command: bool,
    /// The index of the host that a following `port` key belongs to.
    without_port: Option<usize>,
}

/// All hosts in `text`, which is the value of `key`.
pub(crate) fn scan(key: &str, text: &str) -> Vec<Address> {
    let mut scanner = Scanner { key, expects_value: true, ..Scanner::default() };
    let mut list_key = key;
    for (number, line) in text.lines().map(without_comment).enumerate() {
        let is_item =
            line.trim_start().starts_with(['-', '"']) && !line.trim_start().starts_with("--");
        if number > 0 {
            (scanner.key, scanner.expects_value) =
                if is_item { (list_key, true) } else { ("", false) };
        }
        scanner.scan_line(line);
        if line.trim_end().ends_with([':', '[']) {
            list_key = scanner.key;
        }
    }
    scanner.found
}

// === impl Address ===

impl Address {
    /// The scheme, host and port, without the user and the path.
    pub(crate) fn describe(&self) -> String {
        let scheme = self.scheme.as_ref().map(|scheme| format!("{scheme}://")).unwrap_or_default();
        let port = self.port.map(|port| format!(":{port}")).unwrap_or_default();
        let host =
            if self.host.contains(':') { format!("[{}]", self.host) } else { self.host.clone() };
        format!("{scheme}{host}{port}")
    }

    /// The usual port of its scheme.
    pub(crate) fn default_port(&self) -> Option<u16> {
        Some(match self.scheme.as_deref()?.split('+').next()? {
            "http" | "ws" => 80,
            "https" | "wss" | "oci" => 443,
            "amqp" => 5672,
            "amqps" => 5671,
            "ldap" => 389,
            "ldaps" => 636,
            "mariadb" | "mysql" => 3306,
            "memcached" => 11211,
            "mongodb" => 27017,
            "mqtt" => 1883,
            "nats" => 4222,
            "postgres" | "postgresql" => 5432,
            "redis" | "rediss" if self.scheme.as_deref()?.ends_with("+sentinel") => 26379,
            "redis" | "rediss" => 6379,
            "smtp" => 25,
            "sqlserver" => 1433,
            "ssh" => 22,
            _ => return None,
        })
    }
}

// === impl Scanner ===

impl<'a> Scanner<'a> {
    fn scan_line(&mut self, line: &'a str) {
        let mut position = 0;
        (self.scheme, self.has_port_command) = (None, false);
        while let Some(start) = line[position..].find(is_name).map(|skipped| position + skipped) {
            let (gap, rest) = (&line[position..start], &line[start..]);
            if gap != "," {
                self.scheme = None;
            }
            self.has_port_command &= !gap.contains([';', '|', '&']);
            self.has_port_command |= PORT_COMMANDS.contains(&split_word(rest).0);
            position = start + self.scan_word(&line[..start], rest);
        }
    }

    /// Reads the word at the beginning of `rest`, and returns the length of what was read.
    fn scan_word(&mut self, before: &'a str, rest: &'a str) -> usize {
        if let Some(length) = self.scan_ipv6(before, rest) {
            return length;
        }
        let (word, after) = split_word(rest);
        if let Some(length) = self.scan_url(rest) {
            return length;
        }
        let (port, after_port) = split_port(after);
        if port.is_none() && is_key(word, after) {
            if word != "-" {
                (self.key, self.expects_value) = (word, true);
            }
            return word.len();
        }
        if let Ok(number) = word.parse::<u16>() {
            self.add_sibling_port(number);
        } else if is_host(before, word, after_port) {
            let (next, _) = split_word(after.trim_start());
            let port = port.or_else(|| next.parse().ok().filter(|_| self.has_port_command));
            self.add(word, port, after_port);
        }
        self.expects_value &=
            after_port.trim_start_matches(['"', '\'']).starts_with([',', ';', '|']);
        rest.len() - after_port.len()
    }

    /// Reads `SCHEME://`, the user, and the first host.
    fn scan_url(&mut self, rest: &'a str) -> Option<usize> {
        let end = rest.find(|c| !is_name(c) && c != '+')?;
        let url = rest[end..].strip_prefix("://")?;
        // gRPC writes `dns:///HOST`.
        let url = url.strip_prefix('/').filter(|_| &rest[..end] == "dns").unwrap_or(url);
        let host = without_user(url);
        self.scheme = Some(&rest[..end]);
        let length = rest.len() - host.len();
        if let Some(inner) = host.strip_prefix('[') {
            return Some(length + 1 + self.scan_ipv6("[", inner).unwrap_or(0));
        }
        let (word, after) = split_word(host);
        let (port, after) = split_port(after);
        if is_host("", word, "") && !after.starts_with(['$', '{']) {
            self.add(word, port, after);
        }
        Some(rest.len() - after.len())
    }

    fn scan_ipv6(&mut self, before: &str, rest: &'a str) -> Option<usize> {
        let end = rest
            .find(|c: char| !c.is_ascii_hexdigit() && c != ':')
            .filter(|_| before.ends_with('['))?;
        rest[..end].parse::<std::net::Ipv6Addr>().ok()?;
        let (port, after) = split_port(rest[end..].strip_prefix(']')?);
        self.add(&rest[..end], port, after);
        Some(rest.len() - after.len())
    }

    fn add(&mut self, host: &str, port: Option<u16>, after: &str) {
        let is_whole =
            after.is_empty() || after.starts_with([',', ';', '|', '"', '\'', ' ', ']', '}', '\t']);
        let is_value = self.expects_value && (is_whole || port.is_some() || self.scheme.is_some());
        let is_qualified = host.contains(".svc");
        if !(is_value || is_qualified || port.is_some() || self.scheme.is_some()) {
            return;
        }
        if port.is_none() && Key::new(self.key).is_address() {
            self.without_port = Some(self.found.len());
        }
        self.found.push(Address {
            host: host.trim_matches('.').to_ascii_lowercase(),
            scheme: self.scheme.map(str::to_ascii_lowercase),
            port,
            sibling_port: None,
            key: self.key.to_owned(),
            is_value,
        });
    }

    fn add_sibling_port(&mut self, number: u16) {
        let key = Key::new(self.key);
        let is_port = self.key == "-p" || key.words().iter().any(|word| word == "port");
        if let Some(index) = self.without_port.take_if(|_| is_port && self.expects_value) {
            self.found[index].sibling_port = Some(number);
        }
    }
}

fn is_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || matches!(character, '-' | '.' | '_')
}

fn split_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(|c| !is_name(c)).unwrap_or(text.len()))
}

/// Splits `:PORT` from the beginning. `:7.2` and `:7-alpine` are tags of images.
fn split_port(text: &str) -> (Option<u16>, &str) {
    let port = text.strip_prefix(':').and_then(|rest| {
        let (word, after) = split_word(rest);
        Some((word.trim_end_matches('.').parse().ok().filter(|port| *port > 0)?, after))
    });
    port.map_or((None, text), |(port, after)| (Some(port), after))
}

/// Whether the word is a flag, or `=` or `:` follows it.
fn is_key(word: &str, after: &str) -> bool {
    let after = after.trim_start_matches(['"', '\'']);
    word.starts_with('-')
        || after.trim_start().starts_with('=')
        || after.trim_start().strip_prefix(':').is_some_and(|rest| {
            rest.is_empty() || rest.starts_with([' ', '\t', '"', '\'', '[', '{'])
        })
}

fn is_host(before: &str, word: &str, after: &str) -> bool {
    // A name that continues a variable, as in `kafka-${i}.kafka.prod.svc`.
    let is_continued = before.ends_with([')', '}']) && word.starts_with('.');
    (word.starts_with(|c: char| c.is_ascii_alphanumeric()) || is_continued)
        && !before.ends_with(['/', '$', '*', '%', '\\'])
        && !after.starts_with(['@', '$', '('])
        && !word.contains('_')
}

/// A URL after `://`, without the user and the password, which may contain any character.
fn without_user(url: &str) -> &str {
    let end = url.find(|c: char| c.is_whitespace() || c == '"').unwrap_or(url.len());
    // Without a password, an `@` after the first slash belongs to the path.
    let has_password = split_word(url).1.starts_with(':');
    let end = url[..end].find(['/', '?']).filter(|_| !has_password).unwrap_or(end);
    // The next URL of a list has its own user.
    let end = url[..end].find("://").filter(|next| url[..*next].contains(',')).unwrap_or(end);
    url[..end].rfind('@').map_or(url, |at| &url[at + 1..])
}

fn without_comment(line: &str) -> &str {
    if line.trim_start().starts_with(['#', ';']) || line.trim_start().starts_with("//") {
        return "";
    }
    line.split(" # ").next().unwrap_or(line)
}

#[cfg(test)]
mod tests;
