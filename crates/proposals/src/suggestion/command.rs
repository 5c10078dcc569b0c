//! A command that a message suggests.

/// A verb of the plugin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subcommand {
    /// `ack`.
    Ack,
    /// `allow`.
    Allow,
    /// `apply`.
    Apply,
    /// `audit`.
    Audit,
    /// `check`.
    Check,
    /// `completion`.
    Completion,
    /// `confirm`.
    Confirm,
    /// `demote`.
    Demote,
    /// `derive`.
    Derive,
    /// `diff`.
    Diff,
    /// `explain`.
    Explain,
    /// `export`.
    Export,
    /// `flows`.
    Flows,
    /// `get`.
    Get,
    /// `history`.
    History,
    /// `install`.
    Install,
    /// `learn`.
    Learn,
    /// `promote`.
    Promote,
    /// `prune`.
    Prune,
    /// `review`.
    Review,
    /// `rollback`.
    Rollback,
    /// `status`.
    Status,
    /// `version`.
    Version,
    /// `violations`.
    Violations,
}

/// A verb with its arguments. An argument in capitals is for the person to fill in.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Command {
    verb: Subcommand,
    arguments: Vec<String>,
    namespaces: Option<Namespaces>,
}

/// The value of `-n` or `-A`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Namespaces {
    /// This one.
    One(String),
    /// All of them.
    All,
}

/// Where the user works, so that a suggested command works there too.
#[derive(Debug, Clone, Default)]
pub struct Place {
    /// The namespaces that the user has named.
    pub namespaces: Option<Namespaces>,
    /// The flags by which the user has named the folder or the cluster.
    pub store: Vec<String>,
    /// The folder of manifests that gets the changes instead of the store.
    pub manifests: Option<String>,
}

/// What a verb does with the store.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Access {
    None,
    Read,
    Change,
}

impl Subcommand {
    /// The command with these arguments.
    pub fn with(self, arguments: impl IntoIterator<Item: AsRef<str>>) -> Command {
        Command::from(self).with(arguments)
    }

    /// The verb.
    pub const fn name(self) -> &'static str {
        self.name_and_access().0
    }

    const fn name_and_access(self) -> (&'static str, Access) {
        match self {
            Self::Ack => ("ack", Access::Change),
            Self::Allow => ("allow", Access::Change),
            Self::Apply => ("apply", Access::None),
            Self::Audit => ("audit", Access::None),
            Self::Check => ("check", Access::Read),
            Self::Completion => ("completion", Access::None),
            Self::Confirm => ("confirm", Access::Change),
            Self::Demote => ("demote", Access::Change),
            Self::Derive => ("derive", Access::None),
            Self::Diff => ("diff", Access::Read),
            Self::Explain => ("explain", Access::Read),
            Self::Export => ("export", Access::Change),
            Self::Flows => ("flows", Access::Read),
            Self::Get => ("get", Access::Read),
            Self::History => ("history", Access::Read),
            Self::Install => ("install", Access::None),
            Self::Learn => ("learn", Access::Change),
            Self::Promote => ("promote", Access::Change),
            Self::Prune => ("prune", Access::Change),
            Self::Review => ("review", Access::Read),
            Self::Rollback => ("rollback", Access::Change),
            Self::Status => ("status", Access::Read),
            Self::Version => ("version", Access::None),
            Self::Violations => ("violations", Access::Read),
        }
    }
}

impl Command {
    /// Adds arguments.
    #[must_use]
    pub fn with(mut self, arguments: impl IntoIterator<Item: AsRef<str>>) -> Self {
        self.arguments.extend(arguments.into_iter().map(|word| word.as_ref().to_owned()));
        self
    }

    /// Adds `-n`.
    #[must_use]
    pub fn in_namespace(self, name: &str) -> Self {
        Self { namespaces: Some(Namespaces::One(name.to_owned())), ..self }
    }

    /// Adds `-A`.
    #[must_use]
    pub fn in_all_namespaces(self) -> Self {
        Self { namespaces: Some(Namespaces::All), ..self }
    }

    /// The words after the program's name.
    pub fn words<'a>(&'a self, place: &'a Place) -> Vec<&'a str> {
        let (name, access) = self.verb.name_and_access();
        let mut words = vec![name];
        words.extend(self.arguments.iter().map(String::as_str));
        // Who has looked at all namespaces does not mean to change them all.
        let is_for_namespace =
            self.arguments.first().is_some_and(|first| first.starts_with("namespace/"));
        let inherited = match (&place.namespaces, access) {
            _ if is_for_namespace => None,
            (_, Access::None) | (Some(Namespaces::All), Access::Change) => None,
            (namespaces, Access::Read | Access::Change) => namespaces.as_ref(),
        };
        match self.namespaces.as_ref().or(inherited) {
            Some(Namespaces::One(name)) => words.extend(["-n", name]),
            Some(Namespaces::All) => words.push("-A"),
            None => {}
        }
        if let Some(folder) = place.manifests.as_deref().filter(|_| self.can_write_manifests()) {
            words.extend(["--output-dir", folder]);
        }
        if access != Access::None {
            words.extend(place.store.iter().map(String::as_str));
        }
        words
    }

    fn can_write_manifests(&self) -> bool {
        matches!(
            self.verb,
            Subcommand::Ack | Subcommand::Allow | Subcommand::Confirm | Subcommand::Promote
        ) && !self
            .arguments
            .iter()
            .any(|word| matches!(&**word, "--resume" | "--into" | "--output-dir"))
    }

    /// The command line, quoted so that a shell takes names as text.
    pub fn line(&self, place: &Place) -> String {
        let words: Vec<_> = self.words(place).into_iter().map(shell_word).collect();
        format!("kubectl netenf {}", words.join(" "))
    }
}

impl From<Subcommand> for Command {
    fn from(verb: Subcommand) -> Self {
        Self { verb, arguments: Vec::new(), namespaces: None }
    }
}

/// `word` as one argument of a command, quoted if a shell would not take it as text.
pub fn shell_word(word: &str) -> String {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_./:=@,+".contains(letter);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}
