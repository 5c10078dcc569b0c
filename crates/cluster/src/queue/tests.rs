use std::sync::Arc;
use std::thread;
use std::time::Duration;

use prometheus_client::registry::Registry;
use tokio::time::{Instant, timeout};

use super::{FollowUp, Limits, Metrics, Outcome, Priority, Queue};

#[tokio::test(start_paused = true)]
async fn workers_wait_until_a_key_is_due() {
    let queue = Arc::new(Queue::new(Limits::default(), Metrics::new(&mut Registry::default())));
    let waiting = tokio::spawn({
        let queue = queue.clone();
        async move { queue.next().await }
    });
    queue.add("a", Priority::Normal).unwrap();
    assert_eq!(waiting.await.unwrap(), "a");

    let follow_up = queue.finish(&"a", Outcome::Failed);
    assert_eq!(follow_up, FollowUp::Retried { after: Duration::from_secs(1) });
    let failed = Instant::now();
    assert_eq!(queue.next().await, "a");
    assert_eq!(failed.elapsed().as_secs(), 1);

    queue.finish(&"a", Outcome::Done);
    assert!(timeout(Duration::from_hours(1), queue.next()).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn each_key_wakes_a_worker() {
    let queue = Arc::new(Queue::new(Limits::default(), Metrics::new(&mut Registry::default())));
    let workers = [(); 3].map(|()| {
        let queue = queue.clone();
        tokio::spawn(async move { queue.next().await })
    });
    tokio::task::yield_now().await;
    for key in [1, 2, 3] {
        queue.add(key, Priority::Normal).unwrap();
    }
    let mut taken = Vec::new();
    for worker in workers {
        taken.push(timeout(Duration::from_secs(1), worker).await.unwrap().unwrap());
    }
    taken.sort_unstable();
    assert_eq!(taken, [1, 2, 3]);
}

/// The renewal of the Lease is such a task.
#[tokio::test(start_paused = true)]
async fn a_worker_that_never_waits_lets_other_tasks_run() {
    let queue = Arc::new(Queue::new(Limits::default(), Metrics::new(&mut Registry::default())));
    (0..1_000).for_each(|key| queue.add(key, Priority::Normal).unwrap());
    let worker = Arc::clone(&queue);
    tokio::spawn(async move {
        loop {
            worker.finish(&worker.next().await, Outcome::Done);
        }
    });
    let other = tokio::spawn(async move { queue.lock().len() });
    let waiting = other.await.unwrap();
    assert!(waiting > 990, "the other task only ran when {waiting} keys were left");
}

/// The time that a key waits in the queue does not count.
#[tokio::test(start_paused = true)]
async fn measures_the_time_of_processing() {
    let mut registry = Registry::default();
    let queue = Queue::new(Limits::default(), Metrics::new(&mut registry));
    queue.add("a", Priority::Normal).unwrap();
    tokio::time::advance(Duration::from_secs(5)).await;
    let key = queue.next().await;
    tokio::time::advance(Duration::from_secs(3)).await;
    queue.finish(&key, Outcome::Done);
    let mut text = String::new();
    prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
    assert!(text.contains("reconcile_duration_seconds_sum 3.0\n"), "{text}");
    assert!(text.contains("reconcile_duration_seconds_count 1\n"), "{text}");
}

/// A depth that is set after its change may replace a newer one, and stay until the next change.
#[test]
fn the_depth_changes_together_with_the_keys() {
    let queue = Queue::new(Limits::default(), Metrics::new(&mut Registry::default()));
    thread::scope(|scope| {
        let adding =
            scope.spawn(|| (0..100_000).for_each(|key| queue.add(key, Priority::Normal).unwrap()));
        while !adding.is_finished() {
            let state = queue.lock();
            assert_eq!(queue.metrics.depth.get(), i64::try_from(state.len()).unwrap());
        }
    });
    assert_eq!(queue.metrics.depth.get(), 100_000);
}
