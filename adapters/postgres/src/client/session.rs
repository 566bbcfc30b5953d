//! Sends and receives the messages of one connection.

use std::collections::HashMap;
use std::time::SystemTime;
use std::{fmt, io};

use anyhow::{Context, Result, bail, ensure};
use bytes::{Buf, BufMut, Bytes, BytesMut};
use futures::FutureExt;
use pg_walstream::system_time_to_postgres_timestamp;
use postgres_protocol::message::frontend;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio_util::sync::CancellationToken;

use super::result::PgResult;
use super::socket::Socket;

/// PostgreSQL builds no message above 1 GiB.
const MAX_MESSAGE_BYTES: usize = 1 << 30;
/// The limit before the login has ended, when the other side may be no PostgreSQL at all.
const MAX_LOGIN_BYTES: usize = 64 << 10;
const BUFFER_BYTES: usize = 64 << 10;
/// The type and the length of a message.
const HEADER_BYTES: usize = 5;

/// A connection to a server.
pub(crate) struct Session {
    socket: Box<dyn Socket>,
    received: BytesMut,
    /// Whether the login has ended.
    is_ready: bool,
    /// The settings that the server reports by itself.
    settings: HashMap<String, String>,
    /// Is cancelled when a newer session has reached another server.
    pub(super) superseded: CancellationToken,
}

/// An error that the server has sent.
#[derive(Debug)]
pub(super) struct ServerError {
    /// The SQLSTATE.
    pub(super) code: String,
    text: String,
}

impl Session {
    pub(super) fn new(socket: Box<dyn Socket>) -> Self {
        let (received, settings, superseded) = Default::default();
        Self { socket, received, is_ready: false, settings, superseded }
    }

    /// Returns the major version of the server.
    pub(crate) fn release(&self) -> u32 {
        let digits = self.setting("server_version").split(|letter: char| !letter.is_ascii_digit()).next();
        digits.and_then(|digits| digits.parse().ok()).unwrap_or(0)
    }

    pub(super) fn setting(&self, name: &str) -> &str {
        self.settings.get(name).map_or("", String::as_str)
    }

    /// Runs statements, and returns the rows of all. After `START_REPLICATION`, the stream follows.
    pub(crate) async fn exec(&mut self, sql: &str) -> Result<PgResult> {
        self.send(|out| frontend::query(sql, out)).await?;
        self.answer().await
    }

    /// Returns the next message of the stream. Nothing is lost if this is cancelled.
    pub(crate) async fn copy_data(&mut self) -> Result<Bytes> {
        match self.receive().await? {
            (b'd', data) => Ok(data),
            (b'E', fields) => bail!(ServerError::parse(&fields)),
            _ => bail!("the server has ended the stream"),
        }
    }

    /// Tells the server how far the stream is received, and what it may forget.
    pub(crate) async fn report(&mut self, received: u64, flushed: u64) -> Result<()> {
        let now = system_time_to_postgres_timestamp(SystemTime::now());
        let mut status = vec![b'r'];
        [received, flushed, flushed, now as u64].into_iter().for_each(|number| status.put_u64(number));
        // It asks for no reply.
        status.push(0);
        self.send(|out| frontend::CopyData::new(&status[..]).map(|data| data.write(out))).await
    }

    /// Reads until the server is ready for a query, or streams.
    pub(super) async fn answer(&mut self) -> Result<PgResult> {
        let (mut result, mut failure) = (PgResult::default(), None);
        loop {
            match self.receive().await {
                Ok((b'D', row)) => result.push(row).context("the server has sent a malformed row")?,
                Ok((b'E', fields)) => failure = Some(ServerError::parse(&fields).into()),
                Ok((b'Z' | b'W', _)) => {
                    self.is_ready = true;
                    return failure.map_or(Ok(result), Err);
                }
                Ok(_) => {}
                // After a fatal error, the server closes the connection.
                Err(error) => return Err(failure.unwrap_or(error)),
            }
        }
    }

    pub(super) async fn send(&mut self, write: impl FnOnce(&mut BytesMut) -> io::Result<()>) -> Result<()> {
        ensure!(
            !self.superseded.is_cancelled(),
            "a newer connection has reached another server, or a restarted one"
        );
        let mut message = BytesMut::new();
        write(&mut message)?;
        self.socket.write_all(&message).await?;
        Ok(self.socket.flush().await?)
    }

    /// Returns the type and the content of the next message, other than those that may come at any time.
    pub(super) async fn receive(&mut self) -> Result<(u8, Bytes)> {
        loop {
            self.fill(HEADER_BYTES).await?;
            let (kind, length) = (self.received[0], (&self.received[1..]).get_u32() as usize);
            let limit = if self.is_ready { MAX_MESSAGE_BYTES } else { MAX_LOGIN_BYTES };
            let length = length.checked_sub(4).filter(|length| *length <= limit);
            let length = length.context("the server does not speak the protocol of PostgreSQL")?;
            self.fill(HEADER_BYTES + length).await?;
            self.received.advance(HEADER_BYTES);
            let content = self.received.split_to(length).freeze();
            if length > 16 * BUFFER_BYTES {
                // Otherwise the session would keep the memory of its largest message.
                self.received = BytesMut::from(&self.received[..]);
            }
            match kind {
                b'N' => tracing::debug!("PostgreSQL notes: {}", ServerError::parse(&content)),
                b'S' => {
                    let mut texts = content
                        .split(|byte| *byte == 0)
                        .map(|text| String::from_utf8_lossy(text).into_owned());
                    self.settings.extend(texts.next().zip(texts.next()));
                }
                _ => return Ok((kind, content)),
            }
        }
    }

    async fn fill(&mut self, bytes: usize) -> Result<()> {
        while self.received.len() < bytes {
            let missing = bytes - self.received.len();
            if self.received.capacity() < bytes + BUFFER_BYTES / 16 {
                self.received.reserve(missing + BUFFER_BYTES);
            }
            match self.socket.read_buf(&mut self.received).await {
                Ok(1..) => {}
                Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => return Err(error.into()),
                _ => bail!("the server has closed the connection"),
            }
        }
        Ok(())
    }
}

impl Drop for Session {
    /// Says goodbye if that needs no wait, so that the server logs no lost connection.
    fn drop(&mut self) {
        if self.is_ready {
            let mut message = BytesMut::new();
            frontend::terminate(&mut message);
            let _ = self.socket.write_all(&message).now_or_never();
            let _ = self.socket.shutdown().now_or_never();
        }
    }
}

impl ServerError {
    pub(super) fn parse(fields: &[u8]) -> Self {
        let field = |kind: u8| {
            let found = fields.split(|byte| *byte == 0).find_map(|field| field.strip_prefix(&[kind]));
            found.map(|text| String::from_utf8_lossy(text).replace('\n', "; "))
        };
        let parts = [(b'M', ""), (b'D', "; DETAIL: "), (b'H', "; HINT: "), (b'W', "; CONTEXT: ")];
        let text =
            parts.iter().filter_map(|(kind, label)| Some(format!("{label}{}", field(*kind)?))).collect();
        Self { code: field(b'C').unwrap_or_default(), text }
    }
}

impl fmt::Display for ServerError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.text)
    }
}

impl std::error::Error for ServerError {}
