//! Fields of any type, which an attribute stores as text.

/// `#[hollowcast(text)]`: through `Display` and `FromStr`.
pub mod text {
    use std::fmt::Display;
    use std::str::FromStr;

    use crate::record::private::{Mapped, RecordBuilder, Scalar, Shape, Source, Target};
    use crate::record::scalar::{missed, problem};
    use crate::schema::Type;

    /// Returns the shape of the field.
    #[must_use]
    pub fn shape() -> Shape {
        Shape::Scalar(Type::Text, None)
    }

    /// Writes the field, unless it could not be read back.
    pub fn write<T: Display + FromStr>(value: &T, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
        let text = value.to_string();
        if text.parse::<T>().is_err() {
            return Err(problem(format_args!(
                "its text {text:?} cannot be read back; make `FromStr` accept what `Display` prints"
            )));
        }
        to.text(&text, out)
    }

    /// Reads the field.
    pub fn read<T: Display + FromStr>(from: Source<'_>) -> Mapped<T> {
        let (text, node) = (from.text()?, from.node);
        let value: T = text.parse().map_err(|_| Scalar::Text(text.into()).is_no::<T>())?;
        // A search in a field with a logical type accepts each spelling.
        if node.is_searched
            && node.label.is_none()
            && node.lacking_label.is_none()
            && value.to_string() != text
        {
            let remedy = "publish it as `Display` prints it, or read it as a String";
            return Err(missed(Scalar::Text(value.to_string().into()), Scalar::Text(text.into()), remedy));
        }
        Ok(value)
    }
}

/// `#[hollowcast(json)]`: through serde.
pub mod json {
    use serde::Serialize;
    use serde::de::DeserializeOwned;

    use crate::record::private::{Mapped, RecordBuilder, Scalar, Shape, Source, Target};
    use crate::record::scalar::problem;
    use crate::record::types::json_tree;
    use crate::schema::{Logical, Type};

    /// Returns the shape of the field.
    #[must_use]
    pub fn shape() -> Shape {
        Shape::Scalar(Type::Text, Some(Logical::Json))
    }

    /// Writes the field, unless it could not be read back, like a NaN.
    pub fn write<T: Serialize + DeserializeOwned>(
        value: &T,
        to: Target<'_>,
        out: &mut RecordBuilder,
    ) -> Mapped {
        let text = json_tree::stable_text(value).map_err(problem)?;
        // `serde_json` writes null for a float that is not finite. Our own tree refuses it.
        if text.contains("null")
            && let Ok(exact) = crate::wire::mapping::Value::of(value)
        {
            serde_json::to_writer(std::io::sink(), &exact).map_err(problem)?;
        }
        serde_json::from_str::<T>(&text)
            .map_err(|error| problem(format_args!("its JSON cannot be read back: {error}")))?;
        to.text(&text, out)
    }

    /// Reads the field.
    pub fn read<T: DeserializeOwned>(from: Source<'_>) -> Mapped<T> {
        let text = if let Scalar::Text(text) = from.scalar()? { text } else { "null".into() };
        serde_json::from_str(&text).map_err(problem)
    }

    /// Reads a flattened field. If the record has none, serde would read it from an object without fields.
    pub fn read_flattened<T: DeserializeOwned>(from: Source<'_>) -> Mapped<T> {
        if !from.is_null()? {
            return read(from);
        }
        serde_json::from_str("{}").or_else(|error| serde_json::from_str("null").map_err(|_| problem(error)))
    }

    #[cfg(feature = "serde_json")]
    impl crate::record::Value for serde_json::Value {
        fn shape() -> Shape {
            shape()
        }

        fn write(&self, to: Target<'_>, out: &mut RecordBuilder) -> Mapped {
            to.text(&self.to_string(), out)
        }
    }

    #[cfg(feature = "serde_json")]
    impl<'s> crate::record::Readable<'s> for serde_json::Value {
        fn read(from: Source<'s>) -> Mapped<Self> {
            read(from)
        }
    }
}
