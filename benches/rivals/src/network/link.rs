//! A TCP proxy that gives a local HTTP/1.1 server the latency and bandwidth of object storage in a cloud.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread;
use std::time::{Duration, Instant};

/// The time from a request to the first byte of its response.
pub(super) const LATENCY: Duration = Duration::from_millis(30);
/// The bandwidth of each connection.
pub(super) const BYTES_PER_SECOND: f64 = 80e6;
/// Large reads keep the proxy's share of the processors small.
const BUFFER_BYTES: usize = 256 << 10;
/// The latency while round trips are counted. It is so long that the work between them hardly matters.
const COUNTING_LATENCY: Duration = Duration::from_millis(600);

/// A proxy, which runs until the process ends.
pub(super) struct Link {
    pub(super) address: SocketAddr,
    /// When each request was sent, while round trips are counted.
    requests: Mutex<Option<Vec<Instant>>>,
}

impl Link {
    pub(super) fn start(server: SocketAddr) -> io::Result<Arc<Self>> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let link = Arc::new(Self { address: listener.local_addr()?, requests: Mutex::new(None) });
        let shared = Arc::clone(&link);
        thread::spawn(move || {
            for client in listener.incoming().map_while(Result::ok) {
                let link = Arc::clone(&shared);
                // An error closes the connection, which the client reports.
                thread::spawn(move || relay(&link, &client, &TcpStream::connect(server)?));
            }
        });
        Ok(link)
    }

    /// Returns the result of `work`, and the number of round trips that it made one after the other.
    pub(super) fn count_round_trips<T>(&self, work: impl FnOnce() -> T) -> (T, usize) {
        *self.requests() = Some(Vec::new());
        let result = work();
        let mut requests = self.requests().take().unwrap_or_default();
        // The work has not waited for the others.
        requests.retain(|sent| sent.elapsed() >= COUNTING_LATENCY);
        (result, round_trips(&requests))
    }

    /// Notes a request, and returns when its response begins.
    fn send(&self) -> Instant {
        let (mut requests, now) = (self.requests(), Instant::now());
        let Some(requests) = &mut *requests else { return now + LATENCY };
        requests.push(now);
        now + COUNTING_LATENCY
    }

    fn requests(&self) -> MutexGuard<'_, Option<Vec<Instant>>> {
        self.requests.lock().expect("no holder panics")
    }
}

/// Returns the length of the longest chain of requests in which each was sent after the one before was answered.
fn round_trips(requests: &[Instant]) -> usize {
    let mut chain: Vec<Instant> = Vec::new();
    for sent in requests {
        if chain.last().is_none_or(|last| *sent >= *last + COUNTING_LATENCY) {
            chain.push(*sent);
        }
    }
    chain.len()
}

/// Delays each byte of a response until it is due. A proxy that was late catches up, so its own delays do not add up.
fn relay(link: &Link, client: &TcpStream, server: &TcpStream) -> io::Result<()> {
    let due = Mutex::new(Instant::now());
    let due = || due.lock().expect("no holder panics");
    thread::scope(|scope| {
        scope.spawn(|| forward(client, server, |_| *due() = link.send()));
        forward(server, client, |bytes| {
            *due() += Duration::from_secs_f64(bytes as f64 / BYTES_PER_SECOND);
            let wait = due().saturating_duration_since(Instant::now());
            thread::sleep(wait);
        })
    })
}

fn forward(mut from: &TcpStream, mut to: &TcpStream, before_write: impl Fn(usize)) -> io::Result<()> {
    to.set_nodelay(true)?;
    let mut buffer = vec![0; BUFFER_BYTES];
    while let Ok(bytes @ 1..) = from.read(&mut buffer) {
        before_write(bytes);
        to.write_all(&buffer[..bytes])?;
    }
    to.shutdown(Shutdown::Both)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_that_overlap_are_one_round_trip() {
        let begun = Instant::now();
        let sent = [0, 601, 602, 900, 1203, 1204].map(|at| begun + Duration::from_millis(at));
        assert_eq!([0, 1, 4, 6].map(|count| round_trips(&sent[..count])), [0, 1, 2, 3]);
    }
}
