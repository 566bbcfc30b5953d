//! A TCP proxy that gives a local HTTP/1.1 server the latency and bandwidth of object storage in a cloud.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

/// The time from a request to the first byte of its response.
pub(super) const LATENCY: Duration = Duration::from_millis(30);
/// The bandwidth of each connection.
pub(super) const BYTES_PER_SECOND: f64 = 80e6;
/// Large reads keep the proxy's share of the processors small.
const BUFFER_BYTES: usize = 256 << 10;

/// Starts a proxy for `server` that runs until the process ends, and returns its address.
pub(super) fn start(server: SocketAddr) -> io::Result<SocketAddr> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let address = listener.local_addr()?;
    thread::spawn(move || {
        for client in listener.incoming().map_while(Result::ok) {
            // An error closes the connection, which the client reports.
            thread::spawn(move || relay(&client, &TcpStream::connect(server)?));
        }
    });
    Ok(address)
}

/// Delays each byte of a response until it is due. A proxy that was late catches up, so its own delays do not add up.
fn relay(client: &TcpStream, server: &TcpStream) -> io::Result<()> {
    let due = Mutex::new(Instant::now());
    let due = || due.lock().expect("no holder panics");
    thread::scope(|scope| {
        scope.spawn(|| forward(client, server, |_| *due() = Instant::now() + LATENCY));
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
