//! Accounts with transfers between them, whose sum never changes.

use hollowcast::environment::Random;
use hollowcast::producer::{ChangeWriter, ProducerBuilder, Writer};
use hollowcast::{Producer, Schema, State};

use super::Site;
use super::generated::ledger_capnp::account;

const ACCOUNTS: u32 = 1_000;
/// The first balance of each account.
const DEPOSIT: i64 = 1_000;

/// Configures a producer of the ledger. The log shows `writer` and the process id.
pub(crate) fn producer(site: &Site, writer: &str) -> hollowcast::Result<ProducerBuilder> {
    let builder = Producer::builder(&site.dataset, Schema::of::<account::Owned>()?);
    let writer = format!("{writer}, process {}", std::process::id());
    Ok(builder.writer(writer).snapshot_every(8).memory(site.shared_memory()))
}

/// Writes all accounts with their deposits.
pub(crate) fn open_accounts(writer: &Writer) -> hollowcast::Result<()> {
    (0..ACCOUNTS).try_for_each(|id| writer.add::<account::Owned>(|account| write(account, id, DEPOSIT, "")))
}

/// Transfers money between up to 20 pairs of neighbouring accounts.
pub(crate) fn transfer(writer: &ChangeWriter, random: &dyn Random, note: &str) -> hollowcast::Result<()> {
    let first = random.next_u64() as u32 % ACCOUNTS;
    for pair in 0..=random.next_u64() as u32 % 20 {
        let amount = (random.next_u64() % 50) as i64;
        for (id, amount) in [(first + 2 * pair, -amount), (first + 2 * pair + 1, amount)] {
            let id = id % ACCOUNTS;
            let balance = balance(writer.parent(), id) + amount;
            writer.upsert::<account::Owned>(|account| write(account, id, balance, note))?;
        }
    }
    Ok(())
}

fn write(mut account: account::Builder<'_>, id: u32, balance: i64, note: &str) {
    account.set_id(id);
    account.set_balance(balance);
    account.set_note(note);
}

fn balance(state: &State, id: u32) -> i64 {
    let accounts = state.table("Account").expect("the dataset has accounts");
    let row = accounts.get_bytes(&id.to_le_bytes()).expect("no account is ever removed");
    row.typed::<account::Owned>().get_balance()
}

/// Describes the fault of a state with a wrong sum or number of accounts.
pub(crate) fn fault(state: &State) -> Option<String> {
    let accounts = state.table("Account")?;
    let sum: i64 = accounts.rows().map(|row| row.typed::<account::Owned>().get_balance()).sum();
    let (expected, count) = (i64::from(ACCOUNTS) * DEPOSIT, accounts.len());
    (sum != expected || count != u64::from(ACCOUNTS)).then(|| {
        let version = state.version();
        format!("version {version}: expected {ACCOUNTS} accounts with {expected}, found {count} with {sum}")
    })
}
