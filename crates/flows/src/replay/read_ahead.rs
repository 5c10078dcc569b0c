//! Reads and decodes on other threads, while the caller works on earlier records.
//!
//! The caller still splits and counts every line. It only takes the record of a line from here
//! instead of decoding it, so the result does not depend on the threads.

use std::collections::VecDeque;
use std::io::{self, Read};
use std::ops::Range;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex};
use std::thread;

use crate::{Decode, Format, Record};

/// The bytes that a thread reads at once.
const CHUNK_SIZE: usize = 120 << 10;

/// How many chunks may wait for each thread.
const CHUNKS_PER_THREAD: usize = 8;

/// A stream, and the records of its lines that were read last.
pub(super) struct ReadAhead {
    /// In the order of the stream.
    chunks: Receiver<Receiver<io::Result<Chunk>>>,
    chunk: Chunk,
    /// How many bytes of the chunk were read.
    position: usize,
}

/// A part of the stream. It may begin and end inside a line.
#[derive(Default)]
struct Chunk {
    bytes: Vec<u8>,
    records: VecDeque<(Range<usize>, Record)>,
}

/// What the threads share until the stream ends.
type Source = Mutex<Option<(Box<dyn Read + Send>, SyncSender<Receiver<io::Result<Chunk>>>)>>;

impl ReadAhead {
    /// Starts the threads. They end with the stream, or with their next read after a drop. Returns
    /// the stream if the system refuses all of them.
    pub(super) fn start(
        reader: Box<dyn Read + Send>,
        format: &'static Format,
        threads: usize,
    ) -> Result<Self, Box<dyn Read + Send>> {
        let (sender, chunks) = sync_channel(threads * CHUNKS_PER_THREAD);
        let source = Arc::new(Mutex::new(Some((reader, sender))));
        for _ in 0..threads {
            let source = Arc::clone(&source);
            drop(
                thread::Builder::new()
                    .spawn(move || decode_chunks(&source, &mut *format.decoder())),
            );
        }
        match Arc::into_inner(source).and_then(|unused| unused.into_inner().ok()?) {
            Some((reader, _)) => Err(reader),
            None => Ok(Self { chunks, chunk: Chunk::default(), position: 0 }),
        }
    }

    /// The record of `line`, which begins `distance` bytes before the end of what was read.
    #[inline]
    pub(super) fn take(&mut self, line: &[u8], distance: usize) -> Option<Record> {
        let Chunk { bytes, records } = &mut self.chunk;
        let start = self.position.checked_sub(distance)?;
        while records.front()?.0.start < start {
            records.pop_front();
        }
        Some(records.pop_front_if(|(range, _)| bytes[range.clone()] == *line)?.1)
    }
}

impl Read for ReadAhead {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.position == self.chunk.bytes.len() {
            let Ok(next) = self.chunks.recv() else { return Ok(0) };
            self.chunk =
                next.recv().map_err(|_| io::Error::other("a decoding thread failed"))??;
            self.position = 0;
        }
        let length = (&self.chunk.bytes[self.position..]).read(buffer)?;
        self.position += length;
        Ok(length)
    }
}

fn decode_chunks(source: &Source, decoder: &mut dyn Decode) -> Option<()> {
    loop {
        let (result, receiver) = sync_channel(1);
        let mut bytes = vec![0; CHUNK_SIZE];
        let mut shared = source.lock().ok()?;
        let (reader, order) = shared.as_mut()?;
        order.send(receiver).ok()?;
        let length = reader.read(&mut bytes);
        if length
            .as_ref()
            .map_or_else(|error| error.kind() != io::ErrorKind::Interrupted, |length| *length == 0)
        {
            *shared = None;
        }
        drop(shared);
        let chunk = length.map(|length| {
            bytes.truncate(length);
            Chunk { records: decode_lines(&bytes, decoder), bytes }
        });
        result.send(chunk).ok()?;
    }
}

/// The records of the lines between two line ends.
fn decode_lines(bytes: &[u8], decoder: &mut dyn Decode) -> VecDeque<(Range<usize>, Record)> {
    let ends: Vec<usize> = memchr::memchr_iter(b'\n', bytes).collect();
    let mut records = VecDeque::new();
    for pair in ends.windows(2) {
        let (start, line) = (pair[0] + 1, bytes[pair[0] + 1..pair[1]].trim_ascii_end());
        if let Ok(Some(record)) = decoder.decode(line) {
            records.push_back((start..start + line.len(), record));
        }
    }
    records
}
