//! A temporary folder for each test, where commands run without the variables of the machine.

use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::io::Write as _;
use std::panic::Location;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::{Arc, Mutex, OnceLock};

use netenf_analysis::query::Verdict;
use tempfile::TempDir;

/// The current time in all tests: half an hour after the last flow of the demo.
pub(crate) const NOW: &str = "2026-09-02T12:30:00Z";

/// Accepts the checks that ask whether the traffic was watched long enough and completely.
pub(crate) const UNWATCHED: &str = "--accept window,new-rules,monitor,unseen,restart,source";

/// The root folder of the repository.
pub(crate) fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("..")
}

/// The content of files, by path.
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

/// A temporary folder that holds the demo's files, and the working directory of commands.
pub(crate) struct Environment {
    temp: TempDir,
}

/// The exit code and the output of a command.
#[derive(Debug)]
pub(crate) struct Run {
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

// === impl Environment ===

impl Environment {
    /// Creates a folder with the recordings, the manifests and the cluster's objects of the demo,
    /// without its network plugin. Tests add the one that they are about.
    pub(crate) fn new() -> Self {
        let environment = Self::of_demo();
        let state = environment.read("state.yaml");
        environment.write("state.yaml", state.split_once("---\n").unwrap().0);
        environment
    }

    /// Creates a folder with the files of the demo as they are.
    pub(crate) fn of_demo() -> Self {
        let environment = Self { temp: tempfile::tempdir().unwrap() };
        fs::create_dir(environment.path(".")).unwrap();
        for name in ["flows.jsonl", "later.jsonl", "state.yaml"] {
            environment.write(name, fs::read(repository().join("docs/demo").join(name)).unwrap());
        }
        environment
            .write("manifests/shop.yaml", include_str!("../../../docs/demo/manifests/shop.yaml"));
        environment
    }

    /// Also has the demo's hand-written policy, and the recording of its drops.
    pub(crate) fn of_whole_demo() -> Self {
        let environment = Self::of_demo();
        for name in ["dropped.jsonl", "deploy/api.yaml"] {
            environment.write(name, fs::read(repository().join("docs/demo").join(name)).unwrap());
        }
        environment
    }

    /// Creates the same folder, and learns the demo's proposals into `policies`.
    pub(crate) fn with_proposals() -> Self {
        Self::shared((), || {
            let environment = Self::new();
            environment
                .run_ok("learn --input-file flows.jsonl --cluster-state state.yaml --dir policies");
            environment
        })
    }

    /// Creates a copy of the folder that `prepare` makes, which runs once for each caller and `variant`.
    /// A copy is quicker than the commands that wrote the files.
    #[track_caller]
    pub(crate) fn shared(variant: impl fmt::Debug, prepare: impl FnOnce() -> Self) -> Self {
        static FOLDERS: Mutex<BTreeMap<String, Arc<OnceLock<Files>>>> = Mutex::new(BTreeMap::new());

        let key = format!("{} {variant:?}", Location::caller());
        let files = Arc::clone(FOLDERS.lock().unwrap().entry(key).or_default());
        Self::from_files(files.get_or_init(|| prepare().files(".")))
    }

    /// Creates a folder with these files.
    pub(crate) fn from_files(files: &Files) -> Self {
        let environment = Self { temp: tempfile::tempdir().unwrap() };
        for (name, content) in files {
            environment.write(name, content);
        }
        environment
    }

    /// Creates another folder with the same files, also those beside the working directory.
    pub(crate) fn copy(&self) -> Self {
        let files = self.files("..").into_iter();
        Self::from_files(&files.map(|(name, content)| (format!("../{name}"), content)).collect())
    }

    /// Creates the demo's folder, and adds the files of a folder in `tests/testdata`.
    pub(crate) fn with_testdata(folder: &str) -> Self {
        let environment = Self::new();
        for (name, content) in environment.files(netenf_testkit::testdata(folder).to_str().unwrap())
        {
            environment.write(&name, content);
        }
        environment
    }

    /// The path of a file in the working directory of commands; `.` is the directory itself.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        let work = self.temp.path().join("work");
        if name == "." { work } else { work.join(name) }
    }

    pub(crate) fn write(&self, name: &str, text: impl AsRef<[u8]>) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    /// Makes a folder like a fresh clone, which does not know the files of its objects.
    pub(crate) fn forget_objects(&self, folder: &str) {
        fs::remove_file(self.path(folder).join(".netenf/local/objects.json")).unwrap();
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// Prepares a command whose environment holds only the time and a home folder.
    pub(crate) fn command(&self, args: &[&str]) -> Command {
        self.command_with(env!("CARGO_BIN_EXE_kubectl-netenf").as_ref(), args)
    }

    /// Like [`Self::command`], with the plugin at another path.
    pub(crate) fn command_with(&self, program: &Path, args: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.args(args).current_dir(self.path(".")).env_clear();
        command.env("NETENF_TEST_NOW", NOW).env("HOME", self.temp.path());
        command.stdin(Stdio::null());
        command
    }

    /// Runs a command line whose arguments are separated by spaces.
    pub(crate) fn run(&self, line: &str) -> Run {
        self.run_args(&line.split_whitespace().collect::<Vec<_>>())
    }

    pub(crate) fn run_args(&self, args: &[&str]) -> Run {
        self.run_command(&mut self.command(args), b"")
    }

    /// Runs a command line that must succeed, and returns its stdout.
    pub(crate) fn run_ok(&self, line: &str) -> String {
        let run = self.run(line);
        assert_eq!(run.code, 0, "{line}\n{run}");
        run.stdout
    }

    /// Keeps each connection blocked that protecting `selection` would ask about. `selection` has the
    /// flags for the folder and the objects too.
    pub(crate) fn block_undecided(&self, selection: &str) {
        let run = self.run(&format!("promote {selection} --protect --dry-run -o json"));
        let report: serde_json::Value = run.stdout.parse().expect(&run.stderr);
        let connections = report["connections"].as_array().unwrap();
        let Some(first) = connections.first() else { return };

        let ids: Vec<_> = connections.iter().map(|row| row["id"].as_str().unwrap()).collect();
        let command = first["ack"].as_str().unwrap().trim_start_matches("kubectl netenf ");
        self.run_ok(&command.replace(ids[0], &ids.join(" ")));
    }

    /// Whether `check` with these arguments would say that the connection is allowed. It starts no process.
    #[track_caller]
    pub(crate) fn is_allowed(&self, line: &str) -> bool {
        let resolve = |word: &str| {
            let path = self.path(word);
            if path.exists() { path.into_os_string() } else { word.into() }
        };
        let verdict = kubectl_netenf::verdict(line.split_whitespace().map(resolve)).expect(line);
        assert_ne!(verdict, Verdict::Unknown, "{line}");
        verdict == Verdict::Allowed
    }

    /// Runs a command line with `input` on standard input.
    pub(crate) fn run_with_input(&self, line: &str, input: &[u8]) -> Run {
        self.run_command(&mut self.command(&line.split_whitespace().collect::<Vec<_>>()), input)
    }

    /// Runs a prepared command; the path of the temporary folder is printed as `$TEMP`.
    pub(crate) fn run_command(&self, command: &mut Command, input: &[u8]) -> Run {
        if !input.is_empty() {
            command.stdin(Stdio::piped());
        }
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        if let Some(mut stdin) = child.stdin.take() {
            // A command may exit before it has read all input.
            let _ = stdin.write_all(input);
        }
        let output = child.wait_with_output().unwrap();
        let text = |bytes: Vec<u8>| {
            let folder = self.temp.path().to_str().unwrap();
            String::from_utf8(bytes).unwrap().replace(folder, "$TEMP")
        };
        Run {
            code: output.status.code().unwrap_or(-1),
            stdout: text(output.stdout),
            stderr: text(output.stderr),
        }
    }

    /// The content of all files below a folder, by path.
    pub(crate) fn files(&self, folder: &str) -> Files {
        let root = self.path(folder);
        let mut files = BTreeMap::new();
        let mut folders = vec![root.clone()];
        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(folder).into_iter().flatten() {
                let path = entry.unwrap().path();
                if path.is_dir() {
                    folders.push(path);
                } else {
                    let name = path.strip_prefix(&root).unwrap().to_str().unwrap().to_owned();
                    files.insert(name, fs::read(path).unwrap());
                }
            }
        }
        files
    }

    /// The id of the uncovered item with this reason in an object of the folder `policies`.
    pub(crate) fn uncovered_id(&self, name: &str, reason: &str) -> String {
        let list = self.run_ok(&format!("get {name} --dir policies -o json"));
        let list: serde_json::Value = serde_json::from_str(&list).unwrap();
        let items = list["items"][0]["status"]["uncovered"].as_array().unwrap();
        let item = items.iter().find(|item| item["reason"] == reason).unwrap();
        item["id"].as_str().unwrap().to_owned()
    }
}

// === impl Run ===

impl fmt::Display for Run {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "exit {}", self.code)?;
        for (name, text) in [("stdout", &self.stdout), ("stderr", &self.stderr)] {
            if !text.is_empty() {
                write!(formatter, "----- {name} -----\n{text}")?;
            }
        }
        Ok(())
    }
}
