//! Permissions and limits.

use hollowcast_integration::{NatsServer, with_servers};

use super::{Client, documented_users};

#[test]
fn the_documented_permissions_suffice_once_the_bucket_exists() {
    with_servers(async {
        let server = NatsServer::configured(&documented_users()).await?;
        let (producer, mut consumer) =
            (Client::user("producer", &server)?, Client::user("consumer", &server)?);
        consumer.reports("the bucket hollowcast does not answer").await?;
        producer.cannot_announce("nats kv add hollowcast").await?;

        Client::user("admin", &server)?.announce(1).await?;
        consumer.connects().await?;
        consumer.cannot_announce("Permissions Violation for Publish").await?;
        producer.announce(2).await?;
        consumer.receives(2).await
    });
}

#[test]
fn each_missing_permission_is_named_and_works_once_it_is_granted() {
    with_servers(async {
        let users = documented_users();
        let server = NatsServer::configured(&users).await?;
        Client::user("admin", &server)?.announce(1).await?;
        let rights = [
            ("$KV.hollowcast.>", "Subscription to \"$KV.hollowcast."),
            ("$JS.API.DIRECT.GET.KV_hollowcast.>", "Publish to \"$JS.API.DIRECT.GET."),
            ("_INBOX.>", "inbox_prefix"),
        ];
        for ((right, cause), sequence) in rights.into_iter().zip(2..) {
            server.reload(&users.replace(right, "other")).await?;
            let mut client = Client::user("producer", &server)?;
            client.reports(cause).await?;
            server.reload(&users).await?;
            client.connects().await?;
            client.announce(sequence).await?;
            client.receives(sequence).await?;
        }
        Ok(())
    });
}

#[test]
fn a_revoked_subscription_is_noticed_and_restored() {
    with_servers(async {
        let users = documented_users();
        let server = NatsServer::configured(&users).await?;
        let (admin, mut consumer) = (Client::user("admin", &server)?, Client::user("consumer", &server)?);
        admin.announce(1).await?;
        consumer.connects().await?;
        server.reload(&users.replace("$KV.hollowcast.>", "other")).await?;
        consumer.reports("Subscription to").await?;
        admin.announce(2).await?;
        server.reload(&users).await?;
        consumer.receives(2).await?;
        admin.announce(3).await?;
        consumer.receives(3).await
    });
}

#[test]
fn a_user_with_a_private_inbox_needs_its_prefix() {
    with_servers(async {
        let server = NatsServer::configured(&documented_users().replace("_INBOX", "inbox.shop")).await?;
        Client::user("admin", &server)?.announce(1).await?;
        Client::user("producer", &server)?.cannot_announce("inbox_prefix").await?;
        let mut client =
            Client::open(&format!("nats://producer:secret@{}?inbox_prefix=inbox.shop", server.address()))?;
        client.connects().await?;
        client.announce(2).await
    });
}

#[test]
fn the_bucket_gets_a_size_that_the_account_accepts() {
    with_servers(async {
        let accounts = [("large", "20MB"), ("small", "2MB"), ("full", "1KB")].map(|(name, size)| {
            let limits = format!("max_bytes_required: true, max_file: {size}");
            format!("{name} {{ jetstream {{ {limits} }}, users: [{{ user: {name}, password: secret }}] }}\n")
        });
        let server = NatsServer::configured(&format!("accounts {{\n{}}}", accounts.concat())).await?;
        Client::user("large", &server)?.announce(1).await?;
        Client::user("small", &server)?.announce(1).await?;
        Client::user("full", &server)?.cannot_announce("insufficient storage").await
    });
}
