//! The records of the catalogue: six real movies and any number of generated ones.

use hollowcast::environment::{Random, SeededRandom};
use hollowcast::producer::{ChangeWriter, Writer};

use super::generated::catalogue_capnp::{movie, person};

/// Key of the movie Casablanca.
pub(crate) const CASABLANCA: u32 = 3;
/// Key of the actor Peter Lorre.
pub(crate) const LORRE: &str = "peter-lorre";
/// Key of the director Fritz Lang.
pub(crate) const LANG: &str = "fritz-lang";

/// A real movie. `cast` has the keys of the actors and their characters.
struct Film {
    title: &'static str,
    year: u16,
    director: &'static str,
    cast: &'static [(&'static str, &'static str)],
    genres: &'static [&'static str],
    awards: &'static [(&'static str, u16)],
}

const PEOPLE: [(&str, &str, u16); 15] = [
    ("alfred-hitchcock", "Alfred Hitchcock", 1899),
    ("brigitte-helm", "Brigitte Helm", 1908),
    ("cary-grant", "Cary Grant", 1904),
    ("claude-rains", "Claude Rains", 1889),
    ("eva-marie-saint", "Eva Marie Saint", 1924),
    (LANG, "Fritz Lang", 1890),
    ("gustav-froehlich", "Gustav Fröhlich", 1902),
    ("humphrey-bogart", "Humphrey Bogart", 1899),
    ("ingrid-bergman", "Ingrid Bergman", 1915),
    ("james-mason", "James Mason", 1909),
    ("john-huston", "John Huston", 1906),
    ("mary-astor", "Mary Astor", 1906),
    ("michael-curtiz", "Michael Curtiz", 1886),
    (LORRE, "Peter Lorre", 1904),
    ("alfred-abel", "Alfred Abel", 1879),
];

/// The key of a movie is its index.
const FILMS: [Film; 6] = [
    Film {
        title: "Metropolis",
        year: 1927,
        director: LANG,
        cast: &[("brigitte-helm", "Maria"), ("gustav-froehlich", "Freder"), ("alfred-abel", "Joh Fredersen")],
        genres: &["science fiction", "drama"],
        awards: &[],
    },
    Film {
        title: "M",
        year: 1931,
        director: LANG,
        cast: &[(LORRE, "Hans Beckert")],
        genres: &["thriller", "crime"],
        awards: &[],
    },
    Film {
        title: "The Maltese Falcon",
        year: 1941,
        director: "john-huston",
        cast: &[
            ("humphrey-bogart", "Sam Spade"),
            ("mary-astor", "Brigid O'Shaughnessy"),
            (LORRE, "Joel Cairo"),
        ],
        genres: &["crime", "film noir"],
        awards: &[],
    },
    Film {
        title: "Casablanca",
        year: 1942,
        director: "michael-curtiz",
        cast: &[
            ("humphrey-bogart", "Rick Blaine"),
            ("ingrid-bergman", "Ilsa Lund"),
            ("claude-rains", "Louis Renault"),
            (LORRE, "Ugarte"),
        ],
        genres: &["romance", "drama", "war"],
        awards: &[("Best Picture", 1944), ("Best Director", 1944), ("Best Screenplay", 1944)],
    },
    Film {
        title: "Notorious",
        year: 1946,
        director: "alfred-hitchcock",
        cast: &[
            ("cary-grant", "T. R. Devlin"),
            ("ingrid-bergman", "Alicia Huberman"),
            ("claude-rains", "Alexander Sebastian"),
        ],
        genres: &["thriller", "romance"],
        awards: &[],
    },
    Film {
        title: "North by Northwest",
        year: 1959,
        director: "alfred-hitchcock",
        cast: &[
            ("cary-grant", "Roger Thornhill"),
            ("eva-marie-saint", "Eve Kendall"),
            ("james-mason", "Phillip Vandamm"),
        ],
        genres: &["thriller"],
        awards: &[],
    },
];

/// Writes all people and movies, including `generated_movies`.
pub(crate) fn write_all(writer: &Writer, generated_movies: u32) -> hollowcast::Result<()> {
    for (id, name, born) in PEOPLE {
        writer.add::<person::Owned>(|person| write_person(person, id, name, born))?;
    }
    for (id, film) in (0..).zip(&FILMS) {
        writer.add::<movie::Owned>(|movie| film.write(movie, id))?;
    }
    write_generated(writer, generated_movies)
}

/// Writes Casablanca again, with its genres in another order.
pub(crate) fn reorder_genres_of_casablanca(writer: &ChangeWriter) -> hollowcast::Result<()> {
    let casablanca = Film { genres: &["war", "romance", "drama"], ..FILMS[CASABLANCA as usize] };
    writer.upsert::<movie::Owned>(|movie| casablanca.write(movie, CASABLANCA))
}

impl Film {
    fn write(&self, mut movie: movie::Builder<'_>, id: u32) {
        movie.set_id(id);
        movie.set_title(self.title);
        movie.set_year(self.year);
        movie.set_director(self.director);
        let mut cast = movie.reborrow().init_cast(self.cast.len() as u32);
        for (at, (person, character)) in (0..).zip(self.cast) {
            let mut role = cast.reborrow().get(at);
            role.set_person(person);
            role.set_character(character);
        }
        movie.set_genres(self.genres).expect("a short list fits into a message");
        let mut awards = movie.init_awards(self.awards.len() as u32);
        for (at, (name, year)) in (0..).zip(self.awards) {
            let mut award = awards.reborrow().get(at);
            award.set_name(name);
            award.set_year(*year);
        }
    }
}

fn write_person(mut person: person::Builder<'_>, id: &str, name: &str, born: u16) {
    person.set_id(id);
    person.set_name(name);
    person.set_born(born);
}

/// Writes `movies` generated movies, each with a cast of five, and half as many people.
fn write_generated(writer: &Writer, movies: u32) -> hollowcast::Result<()> {
    let random = SeededRandom::new(1);
    let people = u64::from(movies.div_ceil(2));
    for number in 0..people {
        let (id, name) = (person_id(number), format!("Extra no. {number}"));
        writer
            .add::<person::Owned>(|person| write_person(person, &id, &name, 1950 + (number % 50) as u16))?;
    }
    let random_person = || person_id(random.next_u64() % people);
    (0..movies).try_for_each(|number| {
        writer.add::<movie::Owned>(|mut movie| {
            movie.set_id(FILMS.len() as u32 + number);
            movie.set_title(format!("Take no. {number}"));
            movie.set_year(1980 + (number % 45) as u16);
            movie.set_director(random_person());
            let mut cast = movie.reborrow().init_cast(5);
            for at in 0..5 {
                cast.reborrow().get(at).set_person(random_person());
            }
            let genre = ["thriller", "comedy", "drama"][number as usize % 3];
            movie.set_genres(&[genre]).expect("a short list fits into a message");
        })
    })
}

fn person_id(number: u64) -> String {
    format!("extra-{number}")
}
