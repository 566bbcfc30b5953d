//! Compares searches and indexes along paths with a scan of the model.

use std::ops::Bound::{Excluded, Included, Unbounded};

use hollowcast::internal::prelude::*;
use hollowcast::state::{IndexValue, Search};
use hollowcast::{Result, State};

use super::catalogue::{Catalogue, Dice, NAMES, Package, TAGS, WORDS, ids};

/// The meaning of a term.
type Test<'c> = Box<dyn Fn(u32, &Package) -> bool + 'c>;

/// Adds a random term.
fn add_term<'s, 'c>(search: Search<'s>, model: &'c Catalogue, dice: &Dice) -> Result<(Search<'s>, Test<'c>)> {
    let (name, tag, size) = (dice.of(&NAMES), dice.of(&TAGS), dice.below(400));
    let words = dice.several(2, || dice.of(&WORDS));
    let text = dice.text(words.iter().map(|word| word.0));
    let has_words = move |package: &Package| words.iter().all(|word| package.words.contains(&word.1));
    Ok(match dice.below(14) {
        0 => {
            let name = (size > 80).then_some(name);
            let test = move |_, it: &Package| model.maintainer(it).is_some_and(|person| person.name == name);
            (search.equal("maintainer", name)?, Box::new(test))
        }
        1 => {
            let names = dice.several(3, || dice.of(&NAMES));
            let search = search.any_of("mentor's mentor", names.clone())?;
            let name = move |it: &Package| model.mentor(model.mentor(model.maintainer(it)?)?)?.name;
            (search, Box::new(move |_, it| name(it).is_some_and(|name| names.contains(&name))))
        }
        // The reference has this name itself, so it may dangle.
        2 => (search.equal("source", "b")?, Box::new(|_, it| it.source.is_some_and(|key| key.0 == "b"))),
        3 => {
            let test = move |_, it: &Package| model.needed(it).iter().any(|other| other.tags.contains(&tag));
            (search.equal("needs", tag)?, Box::new(test))
        }
        4 => {
            let test =
                move |_, it: &Package| model.needed(it).iter().any(|other| other.words.contains(&"échecs"));
            (search.words("needs word", "Échecs!")?, Box::new(test))
        }
        5 => {
            let tags = dice.several(3, || dice.of(&TAGS));
            let search = search.any_of(dice.of(&["tag", "tags"]), tags.clone())?;
            (search, Box::new(move |_, it| it.tags.iter().any(|tag| tags.contains(tag))))
        }
        6 => {
            let numbers = dice.several(20, || dice.below(60));
            let files: Vec<_> = numbers.iter().map(|id| format!("{id}.deb")).collect();
            (
                search.any_of("file", files.iter().map(String::as_str))?,
                Box::new(move |id, _| numbers.contains(&id)),
            )
        }
        7 => (search.words("words", &text)?, Box::new(move |_, it| has_words(it))),
        8 => {
            let test =
                move |_, it: &Package| has_words(it) && it.words.iter().any(|word| word.starts_with("eng"));
            (search.words("text", &format!("{text} eNG"))?, Box::new(test))
        }
        9 => {
            let test =
                move |_, it: &Package| model.uploader_names(it).iter().any(|it| it.starts_with(&name[..1]));
            (search.starting_with("uploader", &name[..1])?, Box::new(test))
        }
        10 => (search.range("size", ..size)?, Box::new(move |_, it| it.size.is_some_and(|own| own < size))),
        11 => (search.range("size", (size, 7)..)?, Box::new(move |id, it| (it.size, id) >= (Some(size), 7))),
        12 => (search.equal("size", None::<u32>)?, Box::new(|_, it| it.size.is_none())),
        _ => (search.equal("tag", tag)?, Box::new(move |_, it| it.tags.contains(&tag))),
    })
}

fn sorted(mut ids: Vec<u32>) -> Vec<u32> {
    ids.sort_unstable();
    ids
}

pub(super) fn check(state: &State, model: &Catalogue, dice: &Dice, searches: u32) -> Result<()> {
    for _ in 0..searches {
        let (mut search, mut matches) = (state.search("Package")?, Vec::from_iter(&model.packages));
        for _ in 0..dice.below(4) {
            let (narrowed, test) = add_term(search, model, dice)?;
            matches.retain(|(id, package)| test(**id, package));
            search = narrowed;
        }
        let expected: Vec<_> = matches.iter().map(|(id, _)| **id).collect();
        assert_eq!(sorted(ids(search.rows()?)), expected, "{search:?}");
        assert_eq!(search.count(), expected.len() as u64, "{search:?}");
        check_pages(search, &matches, dice)?;
    }
    check_orders_of_lists(state, model)?;
    check_paths(state, model)
}

fn check_pages(search: Search<'_>, matches: &[(&u32, &Package)], dice: &Dice) -> Result<()> {
    let mut keys: Vec<_> = matches.iter().map(|(id, package)| (package.size, **id)).collect();
    keys.sort_unstable();
    let (mut search, is_reversed) = (search.order_by("size")?, dice.below(2) == 0);
    if is_reversed {
        keys.reverse();
        search = search.reversed()?;
    }
    assert_eq!(ids(search.rows()?), keys.iter().map(|key| key.1).collect::<Vec<_>>(), "{search:?}");
    // The second cursor may come from another version.
    let own = keys.get(keys.len() / 2).copied();
    for cursor in own.into_iter().chain([(Some(dice.below(400)), dice.below(60))]) {
        let page = search.clone().after(cursor)?;
        let rest = keys.iter().filter(|key| if is_reversed { **key < cursor } else { **key > cursor });
        assert_eq!(
            ids(page.rows()?.take(20)),
            rest.take(20).map(|key| key.1).collect::<Vec<_>>(),
            "{page:?}"
        );
        assert_eq!(page.count(), keys.len() as u64);
    }
    Ok(())
}

/// A record comes once, at the first of its keys in the direction of the walk.
fn check_orders_of_lists(state: &State, model: &Catalogue) -> Result<()> {
    let small = model.packages.iter().filter(|(_, it)| it.size.is_some_and(|size| size < 300));
    let search = state.search("Package")?.range("size", ..300)?;
    let mut first: Vec<_> = small.clone().map(|(id, it)| (it.tags.iter().min(), *id)).collect();
    let mut last: Vec<_> = small.clone().map(|(id, it)| (it.tags.iter().max(), *id)).collect();
    first.sort_unstable();
    last.sort_unstable_by(|left, right| right.cmp(left));
    let by_tag = search.clone().order_by("tags")?;
    assert_eq!(ids(by_tag.rows()?), first.iter().map(|key| key.1).collect::<Vec<_>>());
    assert_eq!(ids(by_tag.reversed()?.rows()?), last.iter().map(|key| key.1).collect::<Vec<_>>());

    let name =
        |package: &Package| model.uploader_names(package).into_iter().filter(|name| *name >= "Al").min();
    let found = ids(search.range("uploader", "Al"..)?.order_by("uploader")?.rows()?);
    assert!(found.is_sorted_by_key(|id| name(&model.packages[id])));
    assert_eq!(
        sorted(found),
        small.filter(|(_, it)| name(it).is_some()).map(|(id, _)| *id).collect::<Vec<_>>()
    );
    Ok(())
}

/// The lookups of an index follow references too.
fn check_paths(state: &State, model: &Catalogue) -> Result<()> {
    let scan = |test: &dyn Fn(&Package) -> bool| {
        model.packages.iter().filter(|(_, it)| test(it)).map(|(id, _)| *id).collect::<Vec<_>>()
    };
    let (maintainer, uploader) = (state.index("maintainer").unwrap(), state.index("uploader").unwrap());
    for name in NAMES {
        let values = [IndexValue::Text(name)];
        let expected = scan(&|it| model.maintainer(it).is_some_and(|person| person.name == Some(name)));
        assert_eq!(sorted(ids(maintainer.find(&values)?)), expected);
        let first = ids(maintainer.get(&values)?);
        assert!(first.len() == expected.len().min(1) && first.iter().all(|id| expected.contains(id)));

        let expected = scan(&|it| model.uploader_names(it).iter().any(|own| *own < name));
        assert_eq!(sorted(ids(uploader.range(Unbounded, Excluded(&values))?.rev())), expected);
        assert_eq!(uploader.count(Unbounded, Excluded(&values))?, expected.len() as u64);
        let expected = scan(&|it| model.uploader_names(it).contains(&name));
        assert_eq!(sorted(ids(uploader.range(Included(&values), Included(&values))?)), expected);
    }
    Ok(())
}
