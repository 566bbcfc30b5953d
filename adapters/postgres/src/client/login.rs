//! Starts a session, and proves who the role is.

use anyhow::{Context, Result, bail, ensure};
use bytes::{Buf, Bytes};
use postgres_protocol::authentication::md5_hash;
use postgres_protocol::authentication::sasl::{
    ChannelBinding, SCRAM_SHA_256, SCRAM_SHA_256_PLUS, ScramSha256,
};
use postgres_protocol::message::frontend;

use super::options::{Host, Options};
use super::parameters::Parameters;
use super::password;
use super::session::{ServerError, Session};
use super::tls::Channel;

const METHODS: [&str; 7] = ["none", "password", "md5", "scram-sha-256", "gss", "sspi", "oauth"];

// The requests of the server.
const OK: u32 = 0;
const CLEARTEXT: u32 = 3;
const MD5: u32 = 5;
const SASL: u32 = 10;
const SASL_CONTINUE: u32 = 11;
const SASL_FINAL: u32 = 12;

/// What the user demands of a login.
pub(super) struct Demands {
    methods: Vec<&'static str>,
    channel_binding: &'static str,
}

impl Demands {
    pub(super) fn new(given: &Parameters) -> Result<Self> {
        let listed: Vec<_> = given.get("require_auth").into_iter().flat_map(|list| list.split(',')).collect();
        let negated: Option<Vec<_>> = listed.iter().map(|method| method.strip_prefix('!')).collect();
        let named = negated.as_ref().unwrap_or(&listed);
        ensure!(
            named.iter().all(|method| METHODS.contains(method)),
            "{} must list some of {}, with a ! before all or none",
            given.origin("require_auth"),
            METHODS.join(", ")
        );
        Ok(Self {
            methods: METHODS
                .into_iter()
                .filter(|method| named.contains(method) != negated.is_some())
                .collect(),
            channel_binding: given.choice("channel_binding", &["prefer", "disable", "require"])?,
        })
    }

    /// Checks the method that the server has chosen, before any secret is sent.
    fn allow(&self, method: &str, is_bound: bool) -> Result<()> {
        ensure!(
            self.methods.contains(&method),
            "require_auth forbids the server's authentication method, {method}"
        );
        ensure!(
            is_bound || self.channel_binding != "require",
            "channel_binding=require needs TLS and SCRAM-SHA-256-PLUS, but the server's authentication method is {method}, without binding"
        );
        Ok(())
    }
}

/// A login at one host.
pub(super) struct Login<'o> {
    pub(super) options: &'o Options,
    pub(super) host: &'o Host,
    pub(super) is_replication: bool,
}

impl Login<'_> {
    /// Logs in. `channel` describes the TLS of the session.
    pub(super) async fn run(&self, mut session: Session, channel: Option<Channel>) -> Result<Session> {
        let Options { user, database, switches, demands, tls, .. } = self.options;
        // If the role's transactions are serializable and deferrable, even the first query would wait for others.
        let isolation = ("default_transaction_isolation", "read committed");
        let fixed = [("user", &**user), ("database", database), ("client_encoding", "UTF8"), isolation];
        let further = switches.as_deref().map(|switches| ("options", switches));
        let all = fixed
            .into_iter()
            .chain(further)
            .chain(self.is_replication.then_some(("replication", "database")));
        session.send(|out| frontend::startup_message(all, out)).await?;
        let (kind, data) = request(&mut session).await?;
        ensure!(
            tls.certificate_mode != "require"
                || channel.as_ref().is_some_and(|channel| channel.has_sent_certificate),
            "sslcertmode=require, but the server has asked for no client certificate, or there is none"
        );
        match kind {
            OK => demands.allow("none", false)?,
            CLEARTEXT | MD5 => {
                demands.allow(if kind == MD5 { "md5" } else { "password" }, false)?;
                let mut secret = password::find(self.options, self.host)?;
                if kind == MD5 {
                    let salt = data[..].try_into().context("the server has sent a malformed salt")?;
                    secret = md5_hash(user.as_bytes(), &secret, salt).into_bytes();
                }
                session.send(|out| frontend::password_message(&secret, out)).await?;
                expect(&mut session, OK).await?;
            }
            SASL => self.scram(&mut session, &data, channel).await?,
            _ => bail!(
                "the server asks for authentication by GSSAPI or SSPI, which is not supported; use a password or a certificate"
            ),
        }
        session.answer().await?;
        Ok(session)
    }

    async fn scram(&self, session: &mut Session, offers: &[u8], channel: Option<Channel>) -> Result<()> {
        let demands = &self.options.demands;
        let is_offered = |name: &str| offers.split(|byte| *byte == 0).any(|offer| offer == name.as_bytes());
        let hash = channel.and_then(|channel| channel.hash).filter(|_| demands.channel_binding != "disable");
        let (mechanism, binding) = match hash {
            Some(hash) if is_offered(SCRAM_SHA_256_PLUS) => {
                (SCRAM_SHA_256_PLUS, ChannelBinding::tls_server_end_point(hash))
            }
            // This lets the server notice if its offer was removed on the way.
            Some(_) => (SCRAM_SHA_256, ChannelBinding::unrequested()),
            None => (SCRAM_SHA_256, ChannelBinding::unsupported()),
        };
        ensure!(
            is_offered(mechanism),
            "the server asks for authentication by OAuth or the like, which is not supported; use a password or a certificate"
        );
        demands.allow("scram-sha-256", mechanism == SCRAM_SHA_256_PLUS)?;
        let mut scram = ScramSha256::new(&password::find(self.options, self.host)?, binding);
        session.send(|out| frontend::sasl_initial_response(mechanism, scram.message(), out)).await?;
        scram.update(&expect(session, SASL_CONTINUE).await?)?;
        session.send(|out| frontend::sasl_response(scram.message(), out)).await?;
        scram.finish(&expect(session, SASL_FINAL).await?)?;
        expect(session, OK).await.map(drop)
    }
}

async fn request(session: &mut Session) -> Result<(u32, Bytes)> {
    match session.receive().await? {
        (b'R', mut data) if data.len() >= 4 => Ok((data.get_u32(), data)),
        (b'E', fields) => bail!(ServerError::parse(&fields)),
        _ => bail!("the server does not speak the protocol of PostgreSQL"),
    }
}

async fn expect(session: &mut Session, expected: u32) -> Result<Bytes> {
    let (kind, data) = request(session).await?;
    ensure!(kind == expected, "the server has left out or repeated a step of the authentication");
    Ok(data)
}
