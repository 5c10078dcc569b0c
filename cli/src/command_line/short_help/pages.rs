//! What `-h` shows of each verb.

/// The short help of a verb.
pub(super) struct Page {
    pub(super) verb: &'static str,
    /// The long names of the flags that most people need.
    pub(super) flags: &'static str,
    /// Examples for a cluster: the comment, and the arguments after the verb.
    pub(super) examples: &'static [(&'static str, &'static str)],
}

pub(super) const PAGES: &[Page] = &[
    Page {
        verb: "audit",
        flags: "namespace filename input-file all output",
        examples: &[
            ("See what is open, and what is wrong, in all namespaces", ""),
            ("List every finding of one namespace", "-n shop --all"),
        ],
    },
    Page {
        verb: "map",
        flags: "namespace output-file output",
        examples: &[
            ("Write the map of the cluster to netenf-map.html", ""),
            ("Draw one namespace as a picture", "-n shop -o svg --output-file shop.svg"),
        ],
    },
    Page {
        verb: "learn",
        flags: "namespace watch for from-cluster dir",
        examples: &[
            ("See what the agent has learned, and follow it", "-n shop --watch"),
            (
                "Without the agent: learn from Hubble or Goldmane into a folder",
                "-n shop --from-cluster --for 10m --dir policies",
            ),
        ],
    },
    Page {
        verb: "derive",
        flags: "namespace filename scope explain save",
        examples: &[
            ("Print a boundary for the workloads that run in a namespace", "-n shop"),
            ("Store their connections as proposals, to review and monitor", "-n shop --save"),
        ],
    },
    Page {
        verb: "apply",
        flags: "filename kustomize scope dry-run",
        examples: &[
            ("Show what would be applied, and in which order", "-f manifests --dry-run"),
            ("Install an application behind its boundary", "-f manifests"),
        ],
    },
    Page {
        verb: "get",
        flags: "namespace all-namespaces state watch output",
        examples: &[
            ("List proposals and policies; UNCOVERED counts connections without a rule", "-n shop"),
            ("List all policies that block", "-A --state protect"),
        ],
    },
    Page {
        verb: "diff",
        flags: "namespace base draft",
        examples: &[
            ("Show the connections that promoting a namespace would allow", "namespace/shop"),
            (
                "Try a policy on the recorded traffic before you apply it",
                "--draft policy.yaml -n shop",
            ),
        ],
    },
    Page {
        verb: "review",
        flags: "namespace all-namespaces readonly plain",
        examples: &[(
            "Decide on the connections of a namespace; press ? for the keys",
            "namespace/shop",
        )],
    },
    Page {
        verb: "allow",
        flags: "namespace from to into dry-run",
        examples: &[
            ("Allow a connection by the ID that violations shows", "c7e1eb683 -n shop"),
            (
                "Add the rule to policy files that you wrote yourself",
                "c7e1eb683 -n shop --into manifests",
            ),
            (
                "Allow a connection before it is made",
                "--from deploy/web --to deploy/cache:6379 -n shop",
            ),
        ],
    },
    Page {
        verb: "ignore",
        flags: "namespace direction undo",
        examples: &[("Set the proposals of a workload aside", "deployment/web -n shop")],
    },
    Page {
        verb: "relearn",
        flags: "namespace direction all dry-run",
        examples: &[(
            "Start again for a workload whose traffic has changed",
            "deployment/web -n shop",
        )],
    },
    Page {
        verb: "promote",
        flags: "namespace protect direction scope dry-run",
        examples: &[
            ("Monitor the boundary of a namespace; this blocks nothing", "namespace/shop"),
            ("A day later: block what has no rule, for a trial", "namespace/shop --protect"),
            ("Monitor a boundary for its egress too", "namespace/shop --direction egress"),
        ],
    },
    Page {
        verb: "confirm",
        flags: "namespace wait dry-run",
        examples: &[("Show what the trial has blocked, and keep the policies", "namespace/shop")],
    },
    Page {
        verb: "demote",
        flags: "namespace all to suspend dry-run",
        examples: &[
            ("Stop blocking in a namespace, and go on monitoring", "namespace/shop"),
            ("The same for one workload", "deployment/web -n shop"),
        ],
    },
    Page {
        verb: "violations",
        flags: "namespace all-namespaces since watch",
        examples: &[
            ("List what is blocked, by any policy; allow takes the IDs", "-n shop"),
            ("Follow new violations in all namespaces", "-A --watch"),
        ],
    },
    Page {
        verb: "ack",
        flags: "namespace reason all undo",
        examples: &[(
            "Keep a connection blocked, by the ID that violations shows",
            "c7e1eb683 --reason unwanted -n shop",
        )],
    },
    Page {
        verb: "prune",
        flags: "namespace all unused-for dry-run",
        examples: &[(
            "Show which rules of a namespace would be removed",
            "--all -n shop --dry-run",
        )],
    },
    Page {
        verb: "export",
        flags: "namespace output-dir form portable",
        examples: &[
            ("Print the NetworkPolicies of a protected namespace", "namespace/shop"),
            ("Write them to a folder, for Git", "namespace/shop --output-dir deploy"),
        ],
    },
    Page {
        verb: "history",
        flags: "namespace direction output",
        examples: &[("List the changes of a workload's policies", "deployment/web -n shop")],
    },
    Page {
        verb: "rollback",
        flags: "namespace direction to-revision dry-run",
        examples: &[(
            "Undo the last change of a workload's egress policy",
            "deployment/web --direction egress -n shop",
        )],
    },
    Page {
        verb: "check",
        flags: "namespace from to expect filename",
        examples: &[
            ("May web call the database?", "--from web --to db -n shop"),
            ("May the internet?", "--from world --to sts/db:5432 -n shop"),
        ],
    },
    Page {
        verb: "explain",
        flags: "namespace assume-protect output",
        examples: &[(
            "Show who may reach a workload, and whom it may reach",
            "statefulset/db -n shop",
        )],
    },
    Page {
        verb: "flows",
        flags: "namespace follow verdict group since",
        examples: &[
            ("Follow the denied flows of a namespace", "-n shop --verdict denied --follow"),
            ("Count the connections of a workload", "deployment/web -n shop --group"),
        ],
    },
    Page {
        verb: "status",
        flags: "exit-code output",
        examples: &[("Check the agent and its source of flows", "")],
    },
    Page {
        verb: "install",
        flags: "image sockets enforce dry-run",
        examples: &[(
            "Install the agent; it learns from traffic and blocks nothing",
            "--image registry.example.com/netenf-agent --sockets",
        )],
    },
    Page {
        verb: "uninstall",
        flags: "yes dry-run",
        examples: &[("Remove the agent; policies in protect mode keep blocking", "")],
    },
    Page {
        verb: "completion",
        flags: "",
        examples: &[(
            "Let kubectl complete this plugin, also with names from the cluster",
            "install --bin-dir ~/.local/bin",
        )],
    },
    Page {
        verb: "options",
        flags: "",
        examples: &[("List the flags that choose a cluster, such as --context", "")],
    },
    Page {
        verb: "version",
        flags: "agent output",
        examples: &[(
            "Print the versions of the plugin and of the agent in the cluster",
            "--agent",
        )],
    },
];
