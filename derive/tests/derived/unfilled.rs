//! A reader is told of the fields of its structs that a version does not fill, and keeps its key.

use hollowcast::rollout::Staging;
use hollowcast::{Consumer, Operator, Record, Result, Store, Version};

use crate::{Fixture, assert_refused};

#[derive(Debug, PartialEq, Record)]
struct Size {
    cm: u32,
    grams: u32,
}

#[derive(Debug, PartialEq, Record)]
struct Flag {
    #[hollowcast(key)]
    id: u32,
    regions: Vec<String>,
    size: Option<Size>,
    unread: u32,
}

#[derive(Record)]
#[hollowcast(name = "Flag")]
struct Bare {
    #[hollowcast(key)]
    id: u32,
}

#[derive(Record)]
struct Length {
    cm: u32,
}

#[derive(Record)]
#[hollowcast(name = "Flag")]
struct Reader {
    #[serde(default)]
    regions: Vec<String>,
    size: Option<Length>,
}

/// Version 1 has only the key, and version 2 all fields.
async fn flags(name: &str) -> Result<Fixture> {
    let fixture = Fixture(Store::memory().dataset(name)?);
    fixture.publish().all(&[Bare { id: 1 }]).await?;
    let size = Some(Size { cm: 3, grams: 4 });
    fixture.publish().all(&[Flag { id: 1, regions: vec!["north".into()], size, unread: 5 }]).await?;
    Ok(fixture)
}

async fn lose_all(fixture: &Fixture) -> Result<()> {
    fixture.publish().allow_missing().all(&[Bare { id: 1 }]).await.map(drop)
}

fn unfilled(consumer: &Consumer) -> Vec<String> {
    let names = consumer.status().unfilled_fields;
    let gauge = consumer.metrics().lines().find_map(|line| {
        line.strip_prefix("hollowcast_dataset_unfilled_fields{")?.rsplit(' ').next()?.parse().ok()
    });
    assert_eq!(gauge, Some(names.len()));
    names
}

#[tokio::test]
async fn optional_fields_that_a_version_lacks_are_null_and_in_the_status_semantics_38() -> Result<()> {
    let warnings = || crate::warnings_of("optional");
    warnings();
    let fixture = flags("optional").await?;
    let consumer = fixture.consumer().record::<Reader>().start().await?;
    assert!(unfilled(&consumer).is_empty());

    lose_all(&fixture).await?;
    assert_eq!(consumer.refresh().await?.to, Version(3));
    assert_eq!(unfilled(&consumer), ["Flag.Size.cm", "Flag.regions", "Flag.size"]);

    consumer.pin(Version(2)).await?;
    assert!(unfilled(&consumer).is_empty());
    consumer.pin(Version(1)).await?;
    assert_eq!(unfilled(&consumer), ["Flag.regions", "Flag.size"]);
    assert!(consumer.read().get::<Reader>(1)?.unwrap().size.is_none());
    assert_eq!(warnings(), [""; 0]);
    Ok(())
}

/// The field cannot be null in the schema, so it used to read as 0.
#[tokio::test]
async fn a_number_that_nobody_wrote_is_null_or_an_error_semantics_38() -> Result<()> {
    #[derive(Debug, Record)]
    #[hollowcast(name = "Flag")]
    struct Needs {
        unread: u32,
    }
    #[derive(Record)]
    #[hollowcast(name = "Flag")]
    struct Takes {
        unread: Option<u32>,
    }
    let fixture = flags("flags").await?;
    let needs = fixture.consumer().record::<Needs>().start().await?;
    let takes = fixture.consumer().record::<Takes>().start().await?;
    Box::pin(fixture.producer().start().await?.rollback(Version(1))).await?;
    assert_refused(needs.refresh().await, &["Flag.unread"]);
    assert_eq!(needs.read().get::<Needs>(1)?.unwrap().unread, 5);
    takes.refresh().await?;
    assert_eq!(takes.read().get::<Takes>(1)?.unwrap().unread, None);
    assert_refused(takes.read().get::<Needs>(1), &["Flag.unread"]);

    // The records stay the same, but now someone has written the 0.
    fixture.publish().all(&[Flag { id: 1, regions: Vec::new(), size: None, unread: 0 }]).await?;
    let mut operator = Operator::new(&fixture.0, "ops");
    let newest = Version(takes.read().version().0 + 1);
    operator.unpin_at("", newest, Staging::ByPolicy).await?;
    needs.refresh().await?;
    takes.refresh().await?;
    assert_eq!(needs.read().get::<Needs>(1)?.unwrap().unread, 0);
    assert_eq!(takes.read().get::<Takes>(1)?.unwrap().unread, Some(0));
    Ok(())
}

#[tokio::test]
async fn the_first_lookup_names_the_fields_of_a_struct() -> Result<()> {
    let fixture = flags("flags").await?;
    lose_all(&fixture).await?;
    let consumer = fixture.consumer().start().await?;
    assert!(unfilled(&consumer).is_empty());
    let Reader { regions, size } = consumer.read().get(1)?.unwrap();
    assert!(regions.is_empty() && size.map(|size| size.cm).is_none());
    assert_eq!(unfilled(&consumer), ["Flag.Size.cm", "Flag.regions", "Flag.size"]);
    Ok(())
}

#[tokio::test]
async fn accept_can_refuse_an_unfilled_field() -> Result<()> {
    let fixture = flags("flags").await?;
    let builder = fixture.consumer().accept(|_, new| match &new.unfilled_fields()[..] {
        [] => Ok(()),
        fields => Err(fields.join(" ").into()),
    });
    let consumer = builder.start().await?;
    lose_all(&fixture).await?;
    assert_refused(
        consumer.refresh().await,
        &["Flag.Size.cm Flag.Size.grams Flag.regions Flag.size Flag.unread"],
    );
    Ok(())
}

#[tokio::test]
async fn a_variant_that_the_dataset_lacks_is_no_unfilled_field() -> Result<()> {
    #[derive(Record)]
    enum Before {
        Fixed(u32),
    }
    #[derive(Debug, PartialEq, Record)]
    enum After {
        Fixed(u32),
        Hourly(u32),
    }
    let fixture = Fixture::new();
    fixture.publish().all(&crate::items([Before::Fixed(5)])).await?;
    let consumer = fixture.consumer().record::<crate::Item<After>>().start().await?;
    assert!(unfilled(&consumer).is_empty());
    Ok(())
}

#[tokio::test]
async fn a_running_reader_refuses_another_key_semantics_25() -> Result<()> {
    #[derive(Record)]
    #[hollowcast(name = "Flag")]
    struct Rekeyed {
        id: u32,
        #[hollowcast(key)]
        shelf: u32,
    }
    let fixture = flags("flags").await?;
    let consumer = fixture.consumer().record::<Reader>().start().await?;
    fixture.publish().replace_type().all(&[Rekeyed { id: 1, shelf: 2 }]).await?;
    assert_refused(consumer.refresh().await, &["the key of type Flag has changed from (id) to (shelf)"]);
    assert_eq!(consumer.read().get::<Reader>(1)?.unwrap().regions, ["north"]);
    Ok(())
}

#[tokio::test]
async fn a_flattened_option_without_any_stored_field_is_unfilled() -> Result<()> {
    #[derive(Record)]
    struct Item {
        #[serde(flatten)]
        length: Option<Length>,
    }
    for (file, expected) in [("id,cm\n1,3\n", &[][..]), ("id,mm\n1,30\n", &["Item.length"])] {
        let consumer = Fixture::of_csv(file, &[]).await.consumer().record::<Item>().start().await?;
        assert_eq!(unfilled(&consumer), expected);
    }
    Ok(())
}

#[tokio::test]
async fn a_rollback_that_empties_a_required_field_is_refused_semantics_38() -> Result<()> {
    let fixture = Fixture::of_csv("id\n1\n", &[]).await;
    fixture.publish_file(".csv", "id,value\n1,5\n", &[]).await;
    let consumer = fixture.consumer().record::<crate::Item<i64>>().start().await?;
    Box::pin(fixture.producer().start().await?.rollback(Version(1))).await?;
    assert_refused(consumer.refresh().await, &["Item.value", "make the field an Option"]);
    assert_eq!(consumer.read().get::<crate::Item<i64>>(1)?.unwrap().value, 5);
    Ok(())
}
