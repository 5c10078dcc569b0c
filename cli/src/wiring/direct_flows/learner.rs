//! Feeds live flows to a learner, and reads the cluster's objects again when they are outdated.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::{Duration, Instant};

use netenf_analysis::coverage::RecordedInput;
use netenf_analysis::preflight::RecordedTime;
use netenf_analysis::unused::FlowTimes;
use netenf_flows::{Record, Summary};
use netenf_learn::{ClusterLookup as _, Learner, Observation, PodName};
use netenf_objects::Index;

use super::{DirectSource, Event};
use crate::error::CommandError;
use crate::output::{escaped, place, pluralize, report};
use crate::wiring::recording::{ReadRecording, Recording};

/// The shortest pause between two readings of the objects.
const SHORTEST_PAUSE: Duration = Duration::from_secs(2);

/// The objects of a large cluster are read so seldom that it takes a tenth of the time.
const PAUSE_FACTOR: u32 = 9;

/// The most pods that are remembered as missing from the objects.
const MAX_UNKNOWN_PODS: usize = 10_000;

/// A learner whose objects follow the cluster.
pub(crate) struct DirectLearner<'a> {
    source: &'a DirectSource,
    recording: &'a Recording,
    read: ReadRecording,
    /// The number of records that could not be read.
    unreadable: usize,
    /// Whether the flows are newer than the first objects.
    is_following: bool,
    /// Each of them causes one reading. The pods of another cluster never appear.
    unknown_pods: HashSet<(Arc<str>, PodName)>,
    lacks_pods: bool,
    next_reading: Instant,
}

// === impl DirectLearner ===

impl<'a> DirectLearner<'a> {
    /// Reads the cluster's objects, and creates a learner for all namespaces.
    pub(crate) fn load(
        source: &'a DirectSource,
        recording: &'a Recording,
    ) -> Result<Self, CommandError> {
        let index = recording.index_of(Some(&source.cluster), source.namespace.as_deref())?;
        Ok(Self::new(source, recording, recording.live_learner(None, &index, Ok)?))
    }

    /// Continues with `learner`, which must be the only owner of its objects.
    pub(crate) fn new(
        source: &'a DirectSource,
        recording: &'a Recording,
        learner: Learner<Arc<Index>>,
    ) -> Self {
        let (recorded, times) = (RecordedTime::default(), FlowTimes::default());
        Self {
            source,
            recording,
            read: ReadRecording {
                learner,
                summary: Summary::default(),
                recorded,
                times,
                inputs: Vec::new(),
            },
            unreadable: 0,
            is_following: false,
            unknown_pods: HashSet::new(),
            lacks_pods: false,
            next_reading: Instant::now(),
        }
    }

    pub(crate) fn learner(&self) -> &Learner<Arc<Index>> {
        &self.read.learner
    }

    pub(crate) fn is_following(&self) -> bool {
        self.is_following
    }

    pub(crate) fn add(&mut self, event: &Event<'_>) {
        match event {
            Event::Record(record) if self.recording.leaves_out(record) => {}
            Event::Record(record) => {
                if let (Record::Flow(flow), true) = (&**record, self.is_following) {
                    self.check_pods(flow);
                }
                let ReadRecording { learner, recorded, times, .. } = &mut self.read;
                crate::wiring::recording::observe(learner, (recorded, times), record);
            }
            Event::Gap(gap) => self.read.learner.add_interruption(gap),
            Event::Unreadable => {
                self.unreadable += 1;
                self.read.learner.add_error();
            }
            Event::CaughtUp => self.is_following = true,
            Event::Tick if self.lacks_pods && self.is_reading_due() => self.add_objects(),
            Event::Tick => {}
        }
    }

    /// Replaces the objects with the present ones, unless they were just read. Returns whether it did.
    pub(crate) fn replace_objects(&mut self) -> bool {
        let (is_due, rules) = (self.is_reading_due(), self.recording.label_rules());
        if is_due {
            self.read_objects(|index, load| {
                let mut new = Index::default().with_label_rules(rules);
                load(&mut new).map(|()| *index = new)
            });
        }
        is_due
    }

    pub(crate) fn finish(mut self) -> ReadRecording {
        if self.lacks_pods {
            self.add_objects();
        }

        let periods = self.read.recorded.periods();
        let problem = || format!("{} could not be read", pluralize(self.unreadable, "record"));
        self.read.inputs.push(RecordedInput {
            name: self.source.server.title().to_owned(),
            namespace: None,
            period: periods.first().zip(periods.last()).map(|(first, last)| (first.0, last.1)),
            problem: (self.unreadable > 0).then(problem),
        });
        self.read
    }

    fn check_pods(&mut self, flow: &Observation) {
        let index = self.read.learner.cluster();
        for identity in [&flow.source.identity, &flow.destination.identity] {
            if let (Some(namespace), Some(pod)) = (&identity.namespace, &identity.pod)
                && index.pod(namespace, pod).is_none()
            {
                if self.unknown_pods.len() >= MAX_UNKNOWN_PODS {
                    self.unknown_pods.clear();
                }
                self.lacks_pods |= self.unknown_pods.insert((Arc::clone(namespace), pod.clone()));
            }
        }
        // A pod of a Job may be gone soon.
        if self.lacks_pods && self.is_reading_due() {
            self.add_objects();
        }
    }

    fn is_reading_due(&self) -> bool {
        self.is_following && Instant::now() >= self.next_reading
    }

    /// Adds the present objects. Deleted ones stay, since earlier flows need them.
    fn add_objects(&mut self) {
        self.read_objects(|index, load| load(index));
    }

    fn read_objects(
        &mut self,
        update: impl FnOnce(&mut Index, &dyn Fn(&mut Index) -> Loaded) -> Loaded,
    ) {
        self.lacks_pods = false;
        let (started, state) = (Instant::now(), &self.recording.state);
        if state.has_files() {
            return;
        }
        let load = |index: &mut Index| {
            let mut objects = netenf_loader::ClusterObjects::default();
            objects.index = std::mem::take(index);
            let (cluster, namespace) = (&self.source.cluster, self.source.namespace.as_deref());
            let request = crate::wiring::cluster_state::request(state, Some(cluster), namespace);
            let loaded = objects.load(request);
            *index = objects.index;
            loaded
        };
        let learner = &mut self.read.learner;
        let loaded = learner.update_cluster(|index| Some(update(Arc::get_mut(index)?, &load)));
        if let Some(Err(error)) = loaded {
            let error = CommandError::from(error).describe(place());
            report(&escaped(&format!("the cluster's objects may be outdated: {error}")));
        }
        self.next_reading = Instant::now() + SHORTEST_PAUSE.max(started.elapsed() * PAUSE_FACTOR);
    }
}

type Loaded = Result<(), netenf_loader::LoadError>;
