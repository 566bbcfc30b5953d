//! Queries on the catalogue.

use std::ops::Range;

use anyhow::{Context, Result};

use hollowcast::collections::{MapView, SetView};
use hollowcast::consumer::ConsumerBuilder;
use hollowcast::state::{IndexDefinition, SortedIndex, TypedIndex, TypedReference, TypedTable};
use hollowcast::{Consumer, State};

use super::generated::catalogue_capnp::{award, movie, person};

/// Typed handles. They are checked against the schema once and can then read every state.
pub(crate) struct Queries {
    movies: TypedTable<movie::Owned, u32>,
    director: TypedReference<movie::Owned, person::Owned, String>,
    /// The field `person` of each role in the list `cast`.
    cast: TypedReference<movie::Owned, person::Owned, String>,
    by_genre: TypedIndex<movie::Owned, String>,
    careers: SortedIndex<movie::Owned, (String, u16)>,
}

impl Queries {
    /// Declares the indexes that the queries use.
    pub(crate) fn declare_indexes(consumer: ConsumerBuilder) -> ConsumerBuilder {
        consumer
            .index(IndexDefinition::hash("by_actor", "Movie", ["cast.person"]))
            .index(IndexDefinition::hash("by_genre", "Movie", ["genres"]))
            .index(IndexDefinition::sorted("careers", "Movie", ["director", "year"]))
    }

    pub(crate) fn new(consumer: &Consumer) -> hollowcast::Result<Self> {
        let (director, cast) = (consumer.reference("director")?, consumer.reference("cast.person")?);
        let (by_genre, careers) = (consumer.index("by_genre")?, consumer.sorted_index("careers")?);
        Ok(Self { movies: consumer.table()?, director, cast, by_genre, careers })
    }

    pub(crate) fn movie_count(&self, state: &State) -> u64 {
        self.movies.len(state)
    }

    /// Returns the name of a movie's director, with one lookup.
    pub(crate) fn director<'s>(&self, state: &'s State, id: u32) -> Result<&'s str> {
        let key = self.movie(state, id)?.get_director()?.to_str()?;
        let director = self.director.follow(state, key).context("the director is missing")?;
        Ok(director.get_name()?.to_str()?)
    }

    /// Returns the actors and characters of a movie, with one lookup per role.
    pub(crate) fn cast(&self, state: &State, id: u32) -> Result<Vec<(String, String)>> {
        let roles = self.movie(state, id)?.get_cast()?.iter();
        let cast = roles.map(|role| {
            let actor = self.cast.follow(state, role.get_person()?.to_str()?);
            let name = actor.context("the actor is missing")?.get_name()?.to_string()?;
            Ok((name, role.get_character()?.to_string()?))
        });
        cast.collect()
    }

    /// Returns the year and title of all movies with an actor, oldest first. The reference uses the index on its field.
    pub(crate) fn movies_with(&self, state: &State, actor: &str) -> Result<Vec<(u16, String)>> {
        let movies = self.cast.referring(state, actor)?;
        let movies = movies.map(|movie| Ok((movie.get_year(), movie.get_title()?.to_string()?)));
        let mut movies: Vec<_> = movies.collect::<Result<_>>()?;
        movies.sort();
        Ok(movies)
    }

    /// Counts the movies of a genre, with a hash index.
    pub(crate) fn count_genre(&self, state: &State, genre: &str) -> usize {
        self.by_genre.find(state, genre).count()
    }

    /// Returns the titles of a director's movies in some years, newest first, with a sorted index.
    pub(crate) fn directed<'s>(
        &self,
        state: &'s State,
        director: &str,
        years: Range<u16>,
    ) -> Result<Vec<&'s str>> {
        let movies = self.careers.range(state, (director, years.start)..(director, years.end));
        movies.rev().map(|movie| Ok(movie.get_title()?.to_str()?)).collect()
    }

    /// Tells whether a movie has a genre.
    pub(crate) fn has_genre(&self, state: &State, id: u32, genre: &str) -> Result<bool> {
        let movie = self.movie(state, id)?;
        // A movie whose genres were never set has no set.
        let genres = SetView::read(movie.has_genres(), movie.get_genres())?;
        Ok(genres.map_or(Ok(false), |genres| genres.contains(genre))?)
    }

    /// Returns the year in which a movie won an award.
    pub(crate) fn award_year(&self, state: &State, id: u32, award: &str) -> Result<Option<u16>> {
        let awards = MapView::new(self.movie(state, id)?.get_awards()?, award::Reader::get_name);
        Ok(awards.get(award)?.map(award::Reader::get_year))
    }

    fn movie<'s>(&self, state: &'s State, id: u32) -> Result<movie::Reader<'s>> {
        self.movies.get(state, id).with_context(|| format!("movie {id} is missing"))
    }
}
